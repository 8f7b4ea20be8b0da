# cmake --install, the CMake package and pkg-config file of the library, and cpack's Debian packages.
# Component "runtime" is the program with its manual, examples and systemd units; "dev" is the library.

include(CMakePackageConfigHelpers)

if(TARGET muster)
  install(TARGETS muster COMPONENT runtime)
endif()
install(FILES packaging/muster.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT runtime)
install(FILES packaging/examples/master.conf packaging/examples/slave.conf packaging/examples/node.conf
        DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples COMPONENT runtime)
# Both packages include the licence, and a note on the consequences of linking with Ice.
install(FILES packaging/prometheus/alerts.yml DESTINATION ${CMAKE_INSTALL_DATADIR}/muster COMPONENT runtime)
install(FILES packaging/completion/muster DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions COMPONENT runtime)
install(FILES packaging/completion/_muster DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions COMPONENT runtime)
file(READ LICENSE MUSTER_LICENSE)
configure_file(packaging/copyright.in packaging/copyright @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/packaging/copyright DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT runtime)
install(FILES ${PROJECT_BINARY_DIR}/packaging/copyright
        DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/libmuster-dev COMPONENT dev)
install(FILES packaging/icegridregistry.md packaging/icegridnode.md docs/grid/openapi.yaml
        DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT runtime)
install(FILES packaging/muster-registry@.service packaging/muster-node@.service
        DESTINATION lib/systemd/system COMPONENT runtime)

# The library has one archive per folder, named as in the build: muster::registry and so on.
get_property(libraries GLOBAL PROPERTY MUSTER_LIBRARIES)
# Only the program has the DNS server, so that users of the registry's libraries need no ldns.
list(REMOVE_ITEM libraries muster_dns)
# The arbiter is exported on its own, so that other programs with actors need neither OpenSSL nor Boost.JSON.
list(REMOVE_ITEM libraries muster_arbiter)
install(TARGETS muster_arbiter EXPORT muster-arbiter-targets ARCHIVE COMPONENT dev)
# The folders for actors come first in the list, and runtime is the last of them. They are exported separately, so that
# a program with actors does not need the registry's dependencies.
list(FIND libraries muster_runtime last_for_actors)
math(EXPR count_for_actors "${last_for_actors} + 1")
list(SUBLIST libraries 0 ${count_for_actors} actor_libraries)
list(SUBLIST libraries ${count_for_actors} -1 registry_libraries)
install(TARGETS ${actor_libraries} muster_ice_runtime EXPORT muster-targets ARCHIVE COMPONENT dev)
install(TARGETS ${registry_libraries} muster_spdlog muster_systemd EXPORT muster-registry-targets ARCHIVE COMPONENT dev)
foreach(targets muster-targets muster-arbiter-targets muster-registry-targets)
  install(EXPORT ${targets} NAMESPACE muster:: DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/muster COMPONENT dev)
endforeach()
install(DIRECTORY muster/ ${MUSTER_FORWARDING_DIR}/muster/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/muster COMPONENT dev
        FILES_MATCHING PATTERN "*.hpp" PATTERN "*.test.hpp" EXCLUDE PATTERN "test_*.hpp" EXCLUDE PATTERN dns EXCLUDE)
# For users' tests of their actors.
install(FILES muster/actor/test_system.hpp DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/muster/actor COMPONENT dev)
install(FILES muster/cluster/test_transport.hpp DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/muster/cluster COMPONENT dev)
install(DIRECTORY ${PROJECT_BINARY_DIR}/slice/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/muster/slice COMPONENT dev
        FILES_MATCHING PATTERN "*.h" PATTERN ice EXCLUDE PATTERN CMakeFiles EXCLUDE)
install(DIRECTORY slice/Muster DESTINATION ${CMAKE_INSTALL_DATADIR}/muster/slice COMPONENT dev
        FILES_MATCHING PATTERN "*.ice")

if(SYSTEMD_FOUND)
  set(MUSTER_SYSTEMD_TARGET PkgConfig::SYSTEMD)
  set(MUSTER_PC_SYSTEMD "-lsystemd ")
endif()
configure_package_config_file(packaging/musterConfig.cmake.in packaging/musterConfig.cmake
                              INSTALL_DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/muster)
write_basic_package_version_file(packaging/musterConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${PROJECT_BINARY_DIR}/packaging/musterConfig.cmake ${PROJECT_BINARY_DIR}/packaging/musterConfigVersion.cmake
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/muster COMPONENT dev)

# Lists the archives in link order: each before its dependencies.
function(muster_link_flags variable)
  set(flags "")
  foreach(library IN LISTS ARGN)
    get_target_property(type ${library} TYPE)
    if(type STREQUAL "STATIC_LIBRARY")
      string(PREPEND flags "-l${library} ")
    endif()
  endforeach()
  set(${variable} "${flags}" PARENT_SCOPE)
endfunction()
muster_link_flags(MUSTER_PC_LIBS ${actor_libraries})
muster_link_flags(MUSTER_PC_REGISTRY_LIBS ${registry_libraries})
# The prefix is relative to the .pc file, so the same file works with "cmake --install --prefix" and cpack.
file(RELATIVE_PATH MUSTER_PC_TO_PREFIX /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
string(REGEX REPLACE "/$" "" MUSTER_PC_TO_PREFIX ${MUSTER_PC_TO_PREFIX})
foreach(module muster muster-arbiter muster-registry)
  configure_file(packaging/${module}.pc.in packaging/${module}.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/packaging/${module}.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT dev)
endforeach()

set(CPACK_GENERATOR DEB)
set(CPACK_PROJECT_CONFIG_FILE ${PROJECT_SOURCE_DIR}/packaging/cpack.cmake)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_PACKAGE_CONTACT "The Muster authors")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY ${PROJECT_DESCRIPTION})
set(CPACK_COMPONENTS_ALL runtime dev)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_ENABLE_COMPONENT_DEPENDS OFF)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_RUNTIME_PACKAGE_NAME muster)
set(CPACK_DEBIAN_RUNTIME_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_RUNTIME_PACKAGE_SUGGESTS zeroc-ice-utils)
set(CPACK_DEBIAN_RUNTIME_PACKAGE_CONTROL_EXTRA postinst prerm postrm)
list(TRANSFORM CPACK_DEBIAN_RUNTIME_PACKAGE_CONTROL_EXTRA PREPEND ${PROJECT_SOURCE_DIR}/packaging/)
set(CPACK_DEBIAN_DEV_PACKAGE_NAME libmuster-dev)
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
# A program with actors needs the packages in dev_depends. A program that links the registry's libraries also needs
# those in dev_recommends.
set(dev_depends pkg-config libzeroc-ice-dev libfmt-dev libexpected-dev "libboost1.81-dev | libboost1.83-dev")
set(dev_recommends
    libspdlog-dev liblmdb-dev libexpat1-dev libcrypt-dev libssl-dev libsystemd-dev
    "prometheus-cpp-dev | libprometheus-cpp-dev" "libboost-json1.81-dev | libboost-json1.83-dev")
list(JOIN dev_depends ", " CPACK_DEBIAN_DEV_PACKAGE_DEPENDS)
list(JOIN dev_recommends ", " CPACK_DEBIAN_DEV_PACKAGE_RECOMMENDS)
set(CPACK_COMPONENT_RUNTIME_DESCRIPTION
    "A registry for Ice: a master and replicas that answer locate requests of unmodified Ice 3.7 clients.
Its nodes start and watch servers.")
set(CPACK_COMPONENT_DEV_DESCRIPTION "Static libraries, headers and Slice of Muster.")
include(CPack)
