muster_folder(runtime TOGETHER DEPENDS routing placement discovery ice/cluster os TEST_LIBRARIES muster_test_slice)
if(TARGET runtime_test)
  target_compile_definitions(runtime_test PRIVATE MUSTER_DOCS="${PROJECT_SOURCE_DIR}/docs")
endif()
