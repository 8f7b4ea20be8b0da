# Installs the component "dev": the libraries for programs with actors, with their CMake package and pkg-config files.

include(CMakePackageConfigHelpers)

# Both packages include the licence, and a note on the consequences of linking with Ice.
file(READ LICENSE MUSTER_LICENSE)
set(MUSTER_CLI11_LICENSE "It is under the BSD licence with three clauses.\n")
if(EXISTS /usr/share/doc/libcli11-dev/copyright)
  file(READ /usr/share/doc/libcli11-dev/copyright MUSTER_CLI11_LICENSE)
endif()
configure_file(packaging/copyright.in packaging/copyright @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/packaging/copyright
        DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/libmuster-dev COMPONENT dev)

# The prefix is relative to the .pc file, so the same file works with "cmake --install --prefix" and cpack.
if(IS_ABSOLUTE "${CMAKE_INSTALL_LIBDIR}")
  set(MUSTER_PC_PREFIX ${CMAKE_INSTALL_PREFIX})
else()
  file(RELATIVE_PATH to_prefix /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
  string(REGEX REPLACE "/$" "" MUSTER_PC_PREFIX "\${pcfiledir}/${to_prefix}")
endif()
cmake_path(APPEND MUSTER_PC_LIBDIR "\${prefix}" ${CMAKE_INSTALL_LIBDIR}) # an absolute path replaces the prefix
cmake_path(APPEND MUSTER_PC_INCLUDEDIR "\${prefix}" ${CMAKE_INSTALL_INCLUDEDIR})

# Boost has no .pc file.
set(MUSTER_PC_INCLUDES "")
foreach(folder IN LISTS Boost_INCLUDE_DIRS)
  if(folder AND NOT folder IN_LIST CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES)
    string(APPEND MUSTER_PC_INCLUDES " -I\"${folder}\"")
  endif()
endforeach()

# The library has one archive per folder. The grid's folders come last in this list, and are not installed.
get_property(libraries GLOBAL PROPERTY MUSTER_LIBRARIES)
list(REMOVE_ITEM libraries muster_slice) # only the grid uses these interfaces
# After this target is built, "cmake --install" and cpack find all that they need.
add_custom_target(installable)

function(muster_install_pc_file module)
  configure_file(packaging/${module}.pc.in packaging/${module}.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/packaging/${module}.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT dev)
endfunction()

# muster_install_module(<module> <last> [target...]): takes the targets up to <last> from `libraries`, and installs them
# with the further targets, and with <module>.pc and <module>-targets.cmake. A program needs only its module's
# dependencies.
function(muster_install_module module last)
  set(targets ${ARGN})
  set(MUSTER_PC_LIBS "")
  while(last IN_LIST libraries)
    list(POP_FRONT libraries library)
    list(APPEND targets ${library})
    get_target_property(type ${library} TYPE)
    if(type STREQUAL "STATIC_LIBRARY")
      string(PREPEND MUSTER_PC_LIBS "-l${library} ") # each before its dependencies
    endif()
  endwhile()
  add_dependencies(installable ${targets})
  install(TARGETS ${targets} EXPORT ${module}-targets ARCHIVE COMPONENT dev)
  install(EXPORT ${module}-targets NAMESPACE muster:: DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/muster COMPONENT dev)
  muster_install_pc_file(${module})
  return(PROPAGATE libraries)
endfunction()

muster_install_module(muster-actors muster_runtime)
if(TARGET muster_arbiter)
  # muster::arbiter and muster::client need the same libraries, so CMake finds them together.
  muster_install_module(muster-arbiter muster_arbiter)
  muster_install_pc_file(muster-client)
else()
  list(REMOVE_ITEM libraries muster_curl)
endif()
if(TARGET muster_ice_runtime)
  muster_install_module(muster muster_ice_runtime muster_zeroc_ice)
  muster_install_pc_file(muster-registry)
  install(DIRECTORY slice/Muster DESTINATION ${CMAKE_INSTALL_DATADIR}/muster/slice COMPONENT dev
          FILES_MATCHING PATTERN "*.ice")
endif()

configure_file(cmake/install_headers.cmake.in install_headers.cmake @ONLY)
install(SCRIPT ${PROJECT_BINARY_DIR}/install_headers.cmake COMPONENT dev)

configure_package_config_file(packaging/musterConfig.cmake.in packaging/musterConfig.cmake
                              INSTALL_DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/muster)
write_basic_package_version_file(packaging/musterConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${PROJECT_BINARY_DIR}/packaging/musterConfig.cmake ${PROJECT_BINARY_DIR}/packaging/musterConfigVersion.cmake
              cmake/muster_compiler.cmake
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/muster COMPONENT dev)

if(MUSTER_REGISTRY)
  include(packages)
endif()
