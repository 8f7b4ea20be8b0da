# Programs link this library as muster::actors. Their muster::runtime is ice/runtime, which adds Ice to it.
muster_folder(TOGETHER COLD DEPENDS routing placement discovery net)
muster_test_path(MUSTER_DOCS ${PROJECT_SOURCE_DIR}/docs configuration_page.test.cpp metrics_page.test.cpp)
