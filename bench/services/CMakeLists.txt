# bin/bench-agents: many agents in one process, for "./dev bench services".
add_executable(bench-agents EXCLUDE_FROM_ALL agents.cpp)
add_dependencies(benchmarks bench-agents)
target_link_libraries(bench-agents PRIVATE muster_warnings muster_ice)
