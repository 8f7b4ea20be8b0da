muster_folder(TOGETHER BUSY THREADS store DEPENDS grid/lineage os
    ALONE store/durability.test.cpp store/lmdb_store.test.cpp
    LIBRARIES PkgConfig::LMDB PkgConfig::XXHASH
    TEST_LIBRARIES muster_test_support)
muster_golden(replication_test)

# The crash tests need a writer program and a simulated disk from tests/support.
if(TARGET replication_test)
  target_compile_definitions(replication_test PRIVATE
      MUSTER_SCENARIOS="${PROJECT_SOURCE_DIR}/tests/scenarios/replication"
      POWER_CUT_SHIM="$<TARGET_FILE:muster_power_cut>"
      STORE_WRITER="$<TARGET_FILE:store_writer>")
  add_dependencies(replication_test muster_power_cut store_writer)
endif()
