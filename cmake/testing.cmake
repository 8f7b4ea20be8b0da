include(GoogleTest)
set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_LIST_DIR}/test_environment.cmake)

get_property(is_multi_config GLOBAL PROPERTY GENERATOR_IS_MULTI_CONFIG)
if(is_multi_config)
  message(WARNING "With a multi-config generator, many tests will not find their programs. Use Ninja or Make for them.")
endif()

# Test names begin with the kind of build, because ./dev test runs several builds together.
set(MUSTER_TEST_PREFIX "")
if(MUSTER_SANITIZE MATCHES "address")
  set(MUSTER_TEST_PREFIX "asan:")
elseif(MUSTER_SANITIZE MATCHES "thread")
  set(MUSTER_TEST_PREFIX "tsan:")
elseif(MUSTER_COVERAGE)
  set(MUSTER_TEST_PREFIX "coverage:")
elseif(NOT MUSTER_REGISTRY)
  set(MUSTER_TEST_PREFIX "library:")
endif()

# Most test code runs once, so optimising it costs more time than it saves. The libraries under test stay optimised.
# glibc warns of fortification without optimisation.
set(MUSTER_TEST_OPTIONS "$<$<NOT:$<CONFIG:Debug>>:SHELL:-O0 -U_FORTIFY_SOURCE>")
# RapidCheck uses std::aligned_storage, which C++23 deprecates. Clang warns of that although it is in a system header.
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  list(APPEND MUSTER_TEST_OPTIONS -Wno-deprecated-declarations)
endif()

# Without MUSTER_ALL_TESTS, ctest lists only the default tests, and the target "all" builds only what those need.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS tests/default.txt)
file(STRINGS tests/default.txt MUSTER_DEFAULT_TESTS REGEX "^[a-z]")
set(MUSTER_ON_DEMAND "")
if(NOT MUSTER_ALL_TESTS)
  set(MUSTER_ON_DEMAND EXCLUDE_FROM_ALL)
endif()
add_custom_target(muster_tests ALL)

# muster_select_test(<result> <name> target...): sets <result> to whether this build has the test. If it has, the target
# "all" builds the test's targets.
function(muster_select_test result name)
  string(REGEX REPLACE "[.].*" "" label ${name})
  set(${result} FALSE)
  if(MUSTER_ALL_TESTS OR name IN_LIST MUSTER_DEFAULT_TESTS OR label IN_LIST MUSTER_DEFAULT_TESTS)
    set(${result} TRUE)
    add_dependencies(muster_tests ${ARGN})
  endif()
  return(PROPAGATE ${result})
endfunction()

# The headers of the two test libraries, compiled once for all test programs.
if(MUSTER_PCH)
  file(WRITE ${PROJECT_BINARY_DIR}/test_pch.cpp.new "")
  file(COPY_FILE ${PROJECT_BINARY_DIR}/test_pch.cpp.new ${PROJECT_BINARY_DIR}/test_pch.cpp ONLY_IF_DIFFERENT)
  add_library(muster_test_pch OBJECT ${PROJECT_BINARY_DIR}/test_pch.cpp)
  target_link_libraries(muster_test_pch PRIVATE GTest::gtest rapidcheck_gtest muster_warnings)
  target_compile_options(muster_test_pch PRIVATE ${MUSTER_TEST_OPTIONS})
  target_precompile_headers(muster_test_pch PRIVATE
      <gtest/gtest.h> <rapidcheck.h> <rapidcheck/gtest.h> <chrono> <map> <optional> <string> <vector>)
endif()

add_library(muster_test_golden STATIC EXCLUDE_FROM_ALL tests/support/golden.cpp)
target_link_libraries(muster_test_golden PRIVATE muster_base muster_warnings GTest::gtest)
target_compile_options(muster_test_golden PRIVATE ${MUSTER_TEST_OPTIONS})
muster_test_path(MUSTER_GOLDEN ${PROJECT_SOURCE_DIR}/tests/golden tests/support/golden.cpp)

# RapidCheck tries each property 100 times by default. Sanitizer builds use fewer tries, because each takes ten times as
# long and the first few find the errors. ThreadSanitizer gets the fewest: it is the slowest, and the code that these
# properties test runs on one thread anyway.
set(MUSTER_TEST_ENVIRONMENT "")
if(MUSTER_SANITIZE MATCHES "thread")
  set(MUSTER_TEST_ENVIRONMENT ENVIRONMENT "RC_PARAMS=max_success=10")
elseif(MUSTER_INSTRUMENTED)
  set(MUSTER_TEST_ENVIRONMENT ENVIRONMENT "RC_PARAMS=max_success=30")
endif()

# ./dev test gives ctest five slots for each processor: eight for the default tests, and three with a sanitizer. These
# are the values of a test's property PROCESSORS.
set(MUSTER_SLOTS_WAITING 1)  # it mostly waits for timeouts and for other processes
set(MUSTER_SLOTS_BUSY 2)     # it keeps a processor busy
set(MUSTER_SLOTS_PARALLEL 4) # it keeps several processors busy

# test-targets.tsv tells tools/test-targets what to build for a test. Each line has three fields: the test's name, the
# targets that it needs, and nothing; or the start of the names in a GoogleTest program, its target, and its sources.
# It is replaced in one step, because tests may read it while a second ./dev configures.
set(MUSTER_TEST_TARGETS ${PROJECT_BINARY_DIR}/test-targets.new)
file(WRITE ${MUSTER_TEST_TARGETS} "")
cmake_language(DEFER CALL file RENAME ${MUSTER_TEST_TARGETS} ${PROJECT_BINARY_DIR}/test-targets.tsv)

# muster_test_command(<name> NEEDS target... COMMAND word... [PROPERTIES name value...]): adds a test that runs a command.
function(muster_test_command name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "NEEDS;COMMAND;PROPERTIES")
  muster_select_test(is_selected ${name} ${arg_NEEDS})
  if(NOT is_selected)
    return()
  endif()
  add_test(NAME ${MUSTER_TEST_PREFIX}${name} COMMAND ${arg_COMMAND} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${MUSTER_TEST_PREFIX}${name} PROPERTIES ${arg_PROPERTIES})
  file(APPEND ${MUSTER_TEST_TARGETS} "${MUSTER_TEST_PREFIX}${name}\t${arg_NEEDS}\t\n")
endfunction()

# muster_test(<target> [BUSY] LABEL label SOURCES file... [LIBRARIES lib...] [PROPERTIES name value...])
#
# Builds a GoogleTest program. ctest lists its tests one by one under the label (ctest -L label). With a prefix it
# lists whole suites, because starting the program takes longer than most tests. BUSY optimises tests that run long.
function(muster_test target)
  cmake_parse_arguments(PARSE_ARGV 1 arg "BUSY" "LABEL" "SOURCES;LIBRARIES;PROPERTIES")
  add_executable(${target} ${MUSTER_ON_DEMAND} ${arg_SOURCES})
  target_link_libraries(${target} PRIVATE
      muster_warnings ${arg_LIBRARIES} muster_test_golden GTest::gtest_main GTest::gtest GTest::gmock rapidcheck_gtest)
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_options(${target} PRIVATE ${MUSTER_TEST_OPTIONS})
  set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  if(arg_BUSY AND (MUSTER_SANITIZE OR NOT CMAKE_BUILD_TYPE STREQUAL "Debug"))
    target_compile_options(${target} PRIVATE -O1)
  elseif(MUSTER_PCH)
    target_precompile_headers(${target} REUSE_FROM muster_test_pch)
  endif()
  muster_select_test(is_selected ${arg_LABEL} ${target})
  if(NOT is_selected)
    return()
  endif()
  set(prefix "${MUSTER_TEST_PREFIX}${arg_LABEL}.")
  list(TRANSFORM arg_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ REGEX "^[^/]")
  file(APPEND ${MUSTER_TEST_TARGETS} "${prefix}\t${target}\t${arg_SOURCES}\n")
  set(properties LABELS ${arg_LABEL} TIMEOUT 300 PROCESSORS ${MUSTER_SLOTS_BUSY}
      ${MUSTER_TEST_ENVIRONMENT} ${arg_PROPERTIES})
  if(MUSTER_TEST_PREFIX)
    set(program ${PROJECT_BINARY_DIR}/tests/${target})
    configure_file(${PROJECT_SOURCE_DIR}/cmake/test_suites.cmake.in ${target}_suites.cmake @ONLY)
    set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/${target}_suites.cmake)
  else()
    gtest_discover_tests(${target}
        DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 60 TEST_PREFIX "${prefix}" PROPERTIES ${properties})
  endif()
endfunction()
