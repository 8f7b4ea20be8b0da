muster_folder(os_store THREADS TOGETHER
    ALONE durability.test.cpp lmdb_store.test.cpp
    DEPENDS os grid/replication
    LIBRARIES PkgConfig::LMDB
    TEST_LIBRARIES muster_test_support)

# The crash tests need a writer program and a simulated disk from tests/support.
if(TARGET os_store_test)
  target_compile_definitions(os_store_test PRIVATE
      POWER_CUT_SHIM="$<TARGET_FILE:muster_power_cut>"
      STORE_WRITER="$<TARGET_FILE:store_writer>")
  add_dependencies(os_store_test muster_power_cut store_writer)
endif()
