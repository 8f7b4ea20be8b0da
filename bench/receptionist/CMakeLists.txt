# bin/bench-receptionist: compares Muster's receptionist with Erlang's pg (./dev bench receptionist). The same program
# also runs as each Muster node. The Erlang nodes run pg_peer.erl, which the program compiles with erlc at run time.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_executable(bench-receptionist EXCLUDE_FROM_ALL ${sources})
add_dependencies(benchmarks bench-receptionist)
muster_compile_together(bench-receptionist tcp_counters.cpp)
target_compile_definitions(bench-receptionist PRIVATE
    MUSTER_BENCH_PG_SOURCE="${CMAKE_CURRENT_SOURCE_DIR}/pg_peer.erl")
target_link_libraries(bench-receptionist PRIVATE
    muster_warnings muster_bench muster_workload_program muster_runtime)
add_dependencies(bench-receptionist bench-workloads bench-workloads-locks)

# muster_bench_peer(<program> <source> library...): a program that runs another product for bench-receptionist.
function(muster_bench_peer program source)
  add_executable(${program} EXCLUDE_FROM_ALL ${source})
  target_include_directories(${program} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${program} PRIVATE muster_warnings ${ARGN} Threads::Threads)
  add_dependencies(bench-receptionist ${program})
endfunction()

# Another actor library has two programs: bench-workloads-<name> for the workloads, and bench-<name> for the other rows.
function(muster_bench_actor_library name)
  muster_bench_peer(bench-${name} peers/${name}.cpp ${ARGN})
  muster_bench_peer(bench-workloads-${name} ../workloads/peers/${name}.cpp muster_workload_program ${ARGN})
endfunction()

# Debian 12 has neither CAF 1.x nor SObjectizer, so each is optional: name its installation in CMAKE_PREFIX_PATH.
find_package(CAF CONFIG QUIET COMPONENTS core io)
if(CAF_FOUND AND CAF_VERSION_MAJOR EQUAL 1)
  muster_bench_actor_library(caf CAF::core CAF::io)
endif()
find_package(sobjectizer CONFIG QUIET)
if(sobjectizer_FOUND AND sobjectizer_VERSION VERSION_GREATER_EQUAL 5.8)
  muster_bench_actor_library(sobjectizer
      $<IF:$<TARGET_EXISTS:sobjectizer::StaticLib>,sobjectizer::StaticLib,sobjectizer::SharedLib>)
endif()

# gRPC is optional too: install libgrpc++-dev and libprotobuf-dev. Debian's CMake package for gRPC would also require
# the code generator, which this program does not need.
pkg_check_modules(GRPC QUIET IMPORTED_TARGET grpc++ protobuf)
if(GRPC_FOUND)
  muster_bench_peer(bench-grpc peers/grpc.cpp PkgConfig::GRPC)
  target_compile_options(bench-grpc PRIVATE -Wno-cpp) # Debian's Abseil includes <ciso646>, which C++20 has removed
endif()
