# Instruments the build for clang's source-based coverage.
#
# "%m%c" maps the counters of each program into one file, which all of its processes share. So a process counts even if
# it is killed, or replaces itself with exec. The path is compiled in, because tests start programs with an environment
# of their own. The libraries that tests load into other programs, and the server that nodes start, are left alone.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  message(FATAL_ERROR "MUSTER_COVERAGE needs clang.")
endif()

# Counting in the system's headers would take most of the tests' time.
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/not-counted.txt
    CONTENT "!src:/usr/include/*\n!src:*/include/c[+][+]/*\n!src:*.test.[ch]pp\n")
set(profile_option -fprofile-instr-generate=${PROJECT_BINARY_DIR}/profiles/%m%c.profraw)
set(is_module $<STREQUAL:$<TARGET_PROPERTY:TYPE>,MODULE_LIBRARY>)
set(is_counted $<NOT:$<OR:${is_module},$<STREQUAL:$<TARGET_PROPERTY:NAME>,test_server>>>)
foreach(option ${profile_option} -fcoverage-mapping -fprofile-update=atomic
    -fprofile-list=${PROJECT_BINARY_DIR}/not-counted.txt "SHELL:-mllvm -runtime-counter-relocation")
  add_compile_options("$<${is_counted}:${option}>")
endforeach()
add_link_options("$<${is_counted}:${profile_option}>")
add_compile_definitions(MUSTER_COVERAGE)
