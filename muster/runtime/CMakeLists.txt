muster_folder(runtime TOGETHER DEPENDS ice_cluster os_base config actor membership gossip cluster message receptionist
    placement routing TEST_LIBRARIES muster_test_slice)
if(TARGET runtime_test)
  target_compile_definitions(runtime_test PRIVATE MUSTER_DOCS="${PROJECT_SOURCE_DIR}/docs")
endif()
