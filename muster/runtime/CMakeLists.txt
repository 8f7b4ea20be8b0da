# Programs link this library as muster::actors. Their muster::runtime is ice/runtime, which adds Ice to it.
muster_folder(TOGETHER COLD DEPENDS routing placement discovery net)
if(TARGET runtime_test)
  target_compile_definitions(runtime_test PRIVATE MUSTER_DOCS="${PROJECT_SOURCE_DIR}/docs")
endif()
