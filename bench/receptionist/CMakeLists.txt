# bin/bench-receptionist: compares Muster's receptionist with Erlang's pg (./dev bench receptionist). The same program
# also runs as each Muster node. The Erlang nodes run pg_peer.erl, which the program compiles with erlc at run time.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_executable(bench-receptionist EXCLUDE_FROM_ALL ${sources})
add_dependencies(benchmarks bench-receptionist)
muster_compile_together(bench-receptionist tcp_counters.cpp)
target_compile_definitions(bench-receptionist PRIVATE
    MUSTER_BENCH_PG_SOURCE="${CMAKE_CURRENT_SOURCE_DIR}/pg_peer.erl")
target_link_libraries(bench-receptionist PRIVATE
    muster_warnings muster_bench muster_runtime)

# bin/bench-caf-peer runs CAF's side of the comparisons with CAF. It needs libcaf-dev and compiles slowly, so only
# "./dev bench receptionist" builds it, and tools/lint does not see it.
add_executable(bench-caf-peer EXCLUDE_FROM_ALL caf/peer.cpp)
set_target_properties(bench-caf-peer PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
target_link_libraries(bench-caf-peer PRIVATE muster_warnings caf_io caf_core Threads::Threads)
