# Installs the component "runtime": the program with its manual, examples and systemd units. Describes the Debian
# packages to cpack.

if(TARGET muster)
  install(TARGETS muster COMPONENT runtime)
  install(DIRECTORY ${PROJECT_BINARY_DIR}/man/ DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT runtime)
  add_dependencies(installable muster muster_man_pages)
endif()
install(FILES packaging/examples/master.conf packaging/examples/slave.conf packaging/examples/node.conf
        DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples COMPONENT runtime)
install(PROGRAMS examples/web DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples COMPONENT runtime)
install(FILES examples/grid/Hello.ice examples/grid/hello.xml examples/grid/machines.xml
        DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples/grid COMPONENT runtime)
install(PROGRAMS examples/grid/client.py examples/grid/server.py
        DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples/grid COMPONENT runtime)
install(DIRECTORY examples/proxies DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples COMPONENT runtime)
install(FILES packaging/prometheus/alerts.yml packaging/muster-agent.default packaging/needrestart.conf
        DESTINATION ${CMAKE_INSTALL_DATADIR}/muster COMPONENT runtime)
install(FILES packaging/completion/muster DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions COMPONENT runtime)
install(FILES packaging/completion/_muster DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions COMPONENT runtime)
install(FILES ${PROJECT_BINARY_DIR}/packaging/copyright DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT runtime)
# The manual lies as in the sources, so that its links hold. Releases have installed openapi.yaml beside it.
install(FILES README.md CHANGELOG.md SECURITY.md docs/reference/openapi.yaml DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT runtime)
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT runtime PATTERN Doxyfile EXCLUDE)
install(FILES packaging/muster-agent.service packaging/muster-registry@.service packaging/muster-node@.service
              packaging/muster-cleanup@.service
        DESTINATION lib/systemd/system COMPONENT runtime)
# The units name it without a path, as they name muster. systemd finds both below /usr and /usr/local.
install(PROGRAMS packaging/muster-systemd DESTINATION ${CMAKE_INSTALL_SBINDIR} COMPONENT runtime)

set(CPACK_GENERATOR DEB)
set(CPACK_PROJECT_CONFIG_FILE ${PROJECT_SOURCE_DIR}/packaging/cpack.cmake)
set(CPACK_PRE_BUILD_SCRIPTS ${PROJECT_SOURCE_DIR}/packaging/debian_layout.cmake)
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
set(CPACK_DEBIAN_RUNTIME_PACKAGE_CONTROL_EXTRA conffiles postinst prerm postrm)
list(TRANSFORM CPACK_DEBIAN_RUNTIME_PACKAGE_CONTROL_EXTRA PREPEND ${PROJECT_SOURCE_DIR}/packaging/)
set(CPACK_DEBIAN_DEV_PACKAGE_NAME libmuster-dev)
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
# A program with actors needs the packages in dev_depends. A program that links muster::runtime, muster::client or
# muster::arbiter also needs some of those in dev_recommends.
set(dev_depends pkg-config libssl-dev libfmt-dev "libboost1.81-dev | libboost1.83-dev")
set(dev_recommends libzeroc-ice-dev libcurl4-openssl-dev "libboost-json1.81-dev | libboost-json1.83-dev")
list(JOIN dev_depends ", " CPACK_DEBIAN_DEV_PACKAGE_DEPENDS)
list(JOIN dev_recommends ", " CPACK_DEBIAN_DEV_PACKAGE_RECOMMENDS)
set(CPACK_COMPONENT_RUNTIME_DESCRIPTION
    "A master and its replicas tell programs where services are: over DNS, Consul's
HTTP interface, and the locator of Ice 3.7. Agents and nodes start and watch
the programs.")
set(CPACK_COMPONENT_DEV_DESCRIPTION
    "Static libraries, headers and Slice of Muster. They are C++23, and need GCC 16
or later, or clang 22 or later with the standard library of that GCC. Debian's
own compilers are too old, so this package depends on none.")
include(CPack)
