muster_folder(THREADS TOGETHER
    ALONE durability.test.cpp lmdb_store.test.cpp
    DEPENDS os grid/replication
    LIBRARIES PkgConfig::LMDB
    TEST_LIBRARIES muster_test_support)

# The crash tests need a writer program and a simulated disk from tests/support.
if(TARGET store_test)
  target_compile_definitions(store_test PRIVATE
      POWER_CUT_SHIM="$<TARGET_FILE:muster_power_cut>"
      STORE_WRITER="$<TARGET_FILE:store_writer>")
  add_dependencies(store_test muster_power_cut store_writer)
endif()
