# bin/bench-scale: measures one feature of the library at one size, for "./dev bench scale".
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_executable(bench-scale EXCLUDE_FROM_ALL ${sources})
add_dependencies(benchmarks bench-scale)
muster_compile_together(bench-scale)
target_link_libraries(bench-scale PRIVATE muster_warnings muster_runtime)
