# bin/bench-receptionist: muster's receptionist beside Erlang's pg (./dev bench receptionist). The program is also each
# of muster's nodes; those of Erlang run pg_peer.erl, which it compiles with erlc when it runs.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_executable(bench-receptionist EXCLUDE_FROM_ALL ${sources})
add_dependencies(benchmarks bench-receptionist)
muster_compile_together(bench-receptionist)
target_compile_definitions(bench-receptionist PRIVATE
    MUSTER_BENCH_PG_SOURCE="${CMAKE_CURRENT_SOURCE_DIR}/pg_peer.erl")
target_link_libraries(bench-receptionist PRIVATE
    muster_warnings muster_bench muster_runtime)
