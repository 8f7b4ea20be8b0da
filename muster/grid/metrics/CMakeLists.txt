muster_folder(TOGETHER DEPENDS base LIBRARIES PkgConfig::PROMETHEUS)
if(TARGET metrics_test)
  target_compile_definitions(metrics_test PRIVATE MUSTER_DOCS="${PROJECT_SOURCE_DIR}/docs")
endif()
