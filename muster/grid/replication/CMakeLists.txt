muster_folder(TOGETHER BUSY THREADS store DEPENDS grid/lineage os
    ALONE store/durability.test.cpp store/lmdb_store.test.cpp
    LIBRARIES PkgConfig::LMDB PkgConfig::XXHASH
    TEST_LIBRARIES muster_test_support)
muster_test_path(MUSTER_SCENARIOS ${PROJECT_SOURCE_DIR}/tests/scenarios/replication scenario.test.cpp)

# The crash tests need a writer program and a simulated disk from tests/support.
if(TARGET replication_test)
  muster_test_path(POWER_CUT_SHIM $<TARGET_FILE:muster_power_cut> store/durability.test.cpp)
  muster_test_path(STORE_WRITER $<TARGET_FILE:store_writer> store/backup.test.cpp store/durability.test.cpp)
  add_dependencies(replication_test muster_power_cut store_writer)
endif()
