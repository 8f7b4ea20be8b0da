# Builds the program muster. Everything but main.cpp is in libraries, so that tests can link it.
# cmake/longest_first declares muster_apps and muster_command_lines.
file(GLOB_RECURSE tests CONFIGURE_DEPENDS *.test.cpp)

# The parsers of command lines are compiled together, because they alone include CLI11.
set(parts *_command_line daemon_parser program_arguments property_argument show_text completion_script tree/*)
list(TRANSFORM parts APPEND .[ch]pp)
file(GLOB_RECURSE command_lines CONFIGURE_DEPENDS ${parts})
list(REMOVE_ITEM command_lines ${tests})
target_sources(muster_command_lines PRIVATE ${command_lines})
target_link_libraries(muster_command_lines PUBLIC muster_daemon PRIVATE $<BUILD_INTERFACE:muster_warnings>)
target_include_directories(muster_command_lines SYSTEM PUBLIC $<BUILD_INTERFACE:${CLI11_INCLUDE_DIR}>)

# The parser of console commands is a library of its own, because fuzz/ links it without Ice's run time.
set(console_command ${CMAKE_CURRENT_SOURCE_DIR}/commands/receptionist/console_command.cpp)
add_library(muster_console_command STATIC ${console_command})
target_link_libraries(muster_console_command PUBLIC muster_config PRIVATE muster_warnings)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS common/*.cpp commands/*.cpp daemons/*.cpp)
list(REMOVE_ITEM sources ${tests} ${command_lines} ${console_command})
target_sources(muster_apps PRIVATE ${sources})
muster_precompile(muster_apps <Ice/Ice.h>)
target_compile_definitions(muster_apps PUBLIC MUSTER_VERSION="${PROJECT_VERSION}")
muster_link_folders(muster_apps DEPENDS grid/agent grid/ice grid/local_locator ice/runtime arbiter client)
target_link_libraries(muster_apps
    PUBLIC muster_command_lines muster_console_command muster_console_files PRIVATE muster_warnings)

add_executable(muster main.cpp)
target_link_libraries(muster PRIVATE muster_warnings muster_apps)

# Writes a manual page for each command into man/.
add_executable(write_man_pages write_man_pages.cpp)
target_link_libraries(write_man_pages PRIVATE muster_warnings muster_command_lines)
target_compile_definitions(write_man_pages PRIVATE MUSTER_VERSION="${PROJECT_VERSION}")
set(man ${PROJECT_BINARY_DIR}/man)
add_custom_command(OUTPUT ${man}/muster.1 DEPENDS write_man_pages
    COMMAND ${CMAKE_COMMAND} -E rm -rf ${man}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${man}
    COMMAND write_man_pages ${man})
add_custom_target(muster_man_pages ALL DEPENDS ${man}/muster.1)

foreach(target muster muster_apps muster_command_lines muster_console_command)
  muster_cold(${target})
endforeach()
muster_compile_together(muster_command_lines)
muster_compile_together(muster_apps)

if(MUSTER_TESTS)
  muster_test(apps_test LABEL apps SOURCES ${tests} LIBRARIES muster_apps)
  muster_compile_together(apps_test tool_command_line.test.cpp daemons/registry_command_line.test.cpp
      commands/receptionist/receptionist_command_line.test.cpp)
  muster_test_path(MUSTER_DOCS ${PROJECT_SOURCE_DIR}/docs commands/receptionist/console.test.cpp tree/command_tree.test.cpp)
endif()
