# The simulator runs the protocol cores (state machines without I/O) on a simulated network and disk with seeded faults.
# main.cpp builds bin/muster-sim.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
file(GLOB_RECURSE tests CONFIGURE_DEPENDS *.test.cpp)
set(main ${CMAKE_CURRENT_SOURCE_DIR}/main.cpp)
list(REMOVE_ITEM sources ${main} ${tests})

add_library(muster_sim STATIC ${sources})
target_link_libraries(muster_sim PRIVATE muster_warnings)
muster_compile_together(muster_sim replicas/brief.cpp peers/brief.cpp)
# Each unit must include Ice's headers before muster/message declares Ice's classes, or clang-tidy blames their names.
if(MUSTER_UNITY_BATCH_SIZE GREATER 54)
  set_target_properties(muster_sim PROPERTIES UNITY_BUILD_BATCH_SIZE 54)
endif()
muster_busy(muster_sim)
target_include_directories(muster_sim PUBLIC ${PROJECT_SOURCE_DIR})
muster_link_folders(muster_sim DEPENDS grid/registry testing)

add_executable(muster-sim ${main})
target_link_libraries(muster-sim PRIVATE muster_warnings muster_sim)
target_compile_options(muster-sim PRIVATE ${MUSTER_TEST_OPTIONS})

if(MUSTER_INSTRUMENTED)
  # Each run.test.cpp tests the simulator itself: that a seed repeats its run, that the runs cover all situations, and
  # that planted bugs are detected. A sanitizer adds nothing to that. The tests at the end of this file do run the cores
  # under the sanitizers.
  list(FILTER tests EXCLUDE REGEX "/run\\.test\\.cpp$")
endif()
muster_test(sim_test LABEL sim SOURCES ${tests} LIBRARIES muster_sim)
muster_compile_together(sim_test)

# muster_seeds(<world> <few> <more>): each build tests the first few seeds of the world (simulated subsystem). A build
# without sanitizers has a second test with more seeds, for `./dev test seeds`. `./dev sim` runs 10,000.
function(muster_seeds world few more)
  set(properties LABELS sim TIMEOUT 1800 PROCESSORS ${MUSTER_SLOTS_PARALLEL} COST 1000)
  muster_test_command(sim.seeds_of_${world} NEEDS muster-sim
      COMMAND muster-sim --world ${world} --first 1 --seeds ${few} --quiet PROPERTIES ${properties})
  if(NOT MUSTER_SANITIZE)
    math(EXPR next "${few} + 1")
    muster_test_command(sim.more_seeds_of_${world} NEEDS muster-sim
        COMMAND muster-sim --world ${world} --first ${next} --seeds ${more} --quiet PROPERTIES ${properties})
  endif()
endfunction()

muster_seeds(replicas 50 500)
muster_seeds(takeover 30 300)
muster_seeds(grid 90 2000)
muster_seeds(status 40 1000)
muster_seeds(peers 20 200)
muster_seeds(nodes 50 500)
muster_seeds(allocations 50 500)
muster_seeds(messages 10 200)
muster_seeds(placement 20 200)
muster_seeds(routing 10 200)
muster_seeds(callers 10 200)
muster_seeds(restarts 10 200)
muster_seeds(load 10 100)
muster_seeds(services 20 500)
muster_seeds(agents 10 200)
