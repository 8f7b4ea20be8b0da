# The programs that README.md describes. Tests run bench-workloads, so this folder is configured even without
# MUSTER_BENCH and without Ice's run time, and it uses nothing else in bench/.
add_library(muster_workload_program STATIC EXCLUDE_FROM_ALL catalog.cpp program.cpp run.cpp)
target_include_directories(muster_workload_program PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(muster_workload_program PUBLIC fmt::fmt Threads::Threads PRIVATE muster_warnings)

add_library(muster_workloads STATIC EXCLUDE_FROM_ALL muster_workloads.cpp)
target_link_libraries(muster_workloads PUBLIC muster_workload_program PRIVATE
    muster_warnings muster_receptionist muster_os)

add_executable(bench-workloads EXCLUDE_FROM_ALL main.cpp)
target_link_libraries(bench-workloads PRIVATE muster_warnings muster_workloads)

add_executable(bench-workloads-locks EXCLUDE_FROM_ALL locks.main.cpp lock_counter.cpp)
target_link_libraries(bench-workloads-locks PRIVATE muster_warnings muster_workloads ${CMAKE_DL_LIBS})

# This program has its own functions in place of ThreadSanitizer's library, which cover what clang calls. Its source is
# a library of its own, so that the other builds compile and lint it too.
add_library(muster_write_counter OBJECT EXCLUDE_FROM_ALL writes.main.cpp)
target_compile_options(muster_write_counter PRIVATE -fno-sanitize=thread)
target_link_libraries(muster_write_counter PRIVATE muster_warnings muster_workload_program)
if(MUSTER_SANITIZE STREQUAL "thread" AND CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  add_executable(bench-workloads-writes EXCLUDE_FROM_ALL)
  target_link_options(bench-workloads-writes PRIVATE -fno-sanitize=thread)
  target_link_libraries(bench-workloads-writes PRIVATE muster_write_counter muster_workloads)
endif()

# These are tests of the thread pool, so they are named like its other tests, which the stage tsan-actors runs.
foreach(setting plain registered)
  foreach(threads 1 2 16)
    muster_test_command(os.workloads.${setting}_threads_${threads} NEEDS bench-workloads
        COMMAND bench-workloads all --small --threads ${threads} --setting ${setting}
        PROPERTIES LABELS os TIMEOUT 300 PROCESSORS ${MUSTER_SLOTS_PARALLEL})
  endforeach()
endforeach()
