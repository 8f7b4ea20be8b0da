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
set_target_properties(muster_sim PROPERTIES UNITY_BUILD_BATCH_SIZE 43)
muster_busy(muster_sim)
target_include_directories(muster_sim PUBLIC ${PROJECT_SOURCE_DIR})
muster_link_folders(muster_sim DEPENDS grid/registry testing)

add_executable(muster-sim ${main})
target_link_libraries(muster-sim PRIVATE muster_warnings muster_sim)
target_compile_options(muster-sim PRIVATE ${MUSTER_TEST_OPTIONS})

if(MUSTER_SANITIZE)
  # Each run.test.cpp tests the simulator itself: that a seed repeats its run, that the runs cover all situations, and
  # that planted bugs are detected. A sanitizer adds nothing to that. The tests at the end of this file do run the cores
  # under the sanitizers.
  list(FILTER tests EXCLUDE REGEX "/run\\.test\\.cpp$")
endif()
muster_test(sim_test LABEL sim SOURCES ${tests} LIBRARIES muster_sim)
muster_compile_together(sim_test)

# `./dev sim` runs 10,000 seeds of each world (simulated subsystem); the tests run fewer. A sanitizer makes a seed at
# least four times slower.
set(seeds_of_replicas 500)
set(seeds_of_takeover 300)
set(seeds_of_accidents 300)
set(seeds_of_peers 200)
set(seeds_of_nodes 500)
set(seeds_of_allocations 500)
set(seeds_of_messages 200)
set(seeds_of_placement 200)
set(seeds_of_routing 200)
set(seeds_of_services 500)
set(seeds_of_agents 200)
if(MUSTER_SANITIZE)
  set(seeds_of_replicas 50)
  set(seeds_of_takeover 30)
  set(seeds_of_accidents 20)
  set(seeds_of_peers 20)
  set(seeds_of_nodes 50)
  set(seeds_of_allocations 50)
  set(seeds_of_messages 10)
  set(seeds_of_placement 20)
  set(seeds_of_routing 10)
  set(seeds_of_services 20)
  set(seeds_of_agents 10)
endif()
foreach(world replicas takeover accidents peers nodes allocations messages placement routing services agents)
  muster_test_command(sim.seeds_of_${world} NEEDS muster-sim
      COMMAND muster-sim --world ${world} --seeds ${seeds_of_${world}} --quiet
      PROPERTIES LABELS sim TIMEOUT 900 PROCESSORS ${MUSTER_SLOTS_PARALLEL} COST 1000)
endforeach()
