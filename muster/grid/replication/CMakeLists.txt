muster_folder(TOGETHER BUSY DEPENDS base)
if(TARGET replication_test)
  target_compile_definitions(replication_test PRIVATE
      MUSTER_SCENARIOS="${PROJECT_SOURCE_DIR}/tests/scenarios/replication")
endif()
muster_golden(replication_test)
