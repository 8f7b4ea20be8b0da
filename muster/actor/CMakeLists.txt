muster_folder(TOGETHER DEPENDS base LIBRARIES Boost::headers ALONE chaos.test.cpp)

# The sanitizer builds use clang, but g++ 12 has faults of its own with coroutines. So g++ builds their tests once more,
# with AddressSanitizer.
if(MUSTER_TESTS AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT MUSTER_SANITIZE)
  add_executable(coroutine_asan_test ${MUSTER_ON_DEMAND} coroutine.test.cpp kernel/coroutine_set.test.cpp
      kernel/handler.test.cpp)
  muster_compile_together(coroutine_asan_test)
  target_link_libraries(coroutine_asan_test PRIVATE muster_warnings muster_actor GTest::gtest_main)
  target_compile_options(coroutine_asan_test PRIVATE -fsanitize=address ${MUSTER_TEST_OPTIONS})
  target_link_options(coroutine_asan_test PRIVATE -fsanitize=address)
  set_target_properties(coroutine_asan_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  muster_test_command(actor_asan.coroutines_with_gcc NEEDS coroutine_asan_test COMMAND coroutine_asan_test
      PROPERTIES LABELS actor TIMEOUT 300)
endif()
