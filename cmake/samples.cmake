# Builds each whole program in the README and in three guides as bin/sample-<page>-<number>.
# samples.py and test_tutorial.py in tests/integration run them. The README's is bin/greeter, which ./dev run builds.
add_custom_target(muster_samples)
foreach(page README docs/guide/receptionist docs/guide/actors docs/guide/clusters)
  set(path ${PROJECT_SOURCE_DIR}/${page}.md)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
  file(READ ${path} text)
  get_filename_component(page_name ${page} NAME)
  set(number 0)
  while(text MATCHES "```cpp\n([^`]*)```(.*)")
    set(source "${CMAKE_MATCH_1}")
    set(text "${CMAKE_MATCH_2}")
    if(NOT source MATCHES "int main\\(")
      continue()
    endif()
    math(EXPR number "${number} + 1")
    set(target sample-${page_name}-${number})
    set(on_demand ${MUSTER_ON_DEMAND})
    if(target STREQUAL "sample-README-1")
      set(target greeter)
      set(on_demand "")
    endif()
    file(CONFIGURE OUTPUT samples/${target}.cpp CONTENT "@source@" @ONLY)
    add_executable(${target} ${on_demand} ${CMAKE_CURRENT_BINARY_DIR}/samples/${target}.cpp)
    target_link_libraries(${target} PRIVATE muster::actors muster_warnings)
    target_compile_options(${target} PRIVATE ${MUSTER_TEST_OPTIONS})
    add_dependencies(muster_samples ${target})
  endwhile()
endforeach()

# Ninja 1.12 and later prefer the steps that many others follow. Without a successor, the greeter would be linked last.
if(TARGET write_man_pages)
  add_dependencies(write_man_pages greeter)
endif()

muster_test_command(integration.samples NEEDS muster_samples
    COMMAND /usr/bin/python3 -B ${PROJECT_SOURCE_DIR}/tests/integration/run_module.py samples
    PROPERTIES LABELS integration TIMEOUT 300 ENVIRONMENT "MUSTER_CLIENTS=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
