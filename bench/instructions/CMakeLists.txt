# bin/bench-instructions, for ./dev bench. This folder is also built within the last release, so it needs no other.
add_executable(bench-instructions EXCLUDE_FROM_ALL main.cpp)
target_link_libraries(bench-instructions PRIVATE muster_warnings muster_actor muster_os)
