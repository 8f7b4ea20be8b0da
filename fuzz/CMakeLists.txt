# Each fuzz/<name>.fuzz.cpp defines a target; see target.hpp. The preset "fuzz" builds it into the libFuzzer program
# bin/fuzz-<name>. Every build also has bin/replay, with which a test runs each input of fuzz/corpus/<name>/ once.
# The targets link the libraries that parse external input.
set(libraries muster_warnings muster_ice muster_front_end_dns muster_placement muster_console_command muster_ice_message
    muster_local_locator muster_agent muster_arbiter muster_client muster_runtime muster_log_lines muster_test_slice)
file(GLOB targets CONFIGURE_DEPENDS *.fuzz.cpp)

# This parser is compiled a second time, so that the targets need not link all commands and daemons.
add_library(muster_log_lines STATIC ${PROJECT_SOURCE_DIR}/apps/commands/operate/log_lines.cpp)
target_link_libraries(muster_log_lines PRIVATE muster_warnings muster_node)

add_executable(replay replay.cpp ${targets})
target_link_libraries(replay PRIVATE ${libraries})
target_compile_options(replay PRIVATE ${MUSTER_TEST_OPTIONS})
muster_compile_together(replay)
add_library(muster_libfuzzer_entry OBJECT libfuzzer_entry.cpp)
target_include_directories(muster_libfuzzer_entry PRIVATE ${PROJECT_SOURCE_DIR})

foreach(file IN LISTS targets)
  get_filename_component(name ${file} NAME_WE)
  muster_test_command(fuzz.${name}.corpus NEEDS replay
      COMMAND replay ${name} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name} PROPERTIES LABELS fuzz TIMEOUT 300)
  if(MUSTER_FUZZ)
    add_executable(fuzz-${name} ${file})
    target_link_options(fuzz-${name} PRIVATE -fsanitize=fuzzer)
    target_link_libraries(fuzz-${name} PRIVATE muster_libfuzzer_entry ${libraries})
  endif()
endforeach()
