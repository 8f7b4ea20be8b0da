# bin/bench-receptionist: compares Muster's receptionist with Erlang's pg (./dev bench receptionist). The same program
# also runs as each Muster node. The Erlang nodes run pg_peer.erl, which the program compiles with erlc at run time.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_executable(bench-receptionist EXCLUDE_FROM_ALL ${sources})
add_dependencies(benchmarks bench-receptionist)
muster_compile_together(bench-receptionist)
target_compile_definitions(bench-receptionist PRIVATE
    MUSTER_BENCH_PG_SOURCE="${CMAKE_CURRENT_SOURCE_DIR}/pg_peer.erl")
target_link_libraries(bench-receptionist PRIVATE
    muster_warnings muster_bench muster_runtime)
