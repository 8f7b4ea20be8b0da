# cpack runs this file between installing the files and packing them. It does what only a Debian package needs.
cmake_policy(VERSION 4.4)
if(NOT CPACK_GENERATOR STREQUAL "DEB")
  return()
endif()

function(compress)
  execute_process(COMMAND gzip --best --no-name ${ARGN} COMMAND_ERROR_IS_FATAL ANY)
endfunction()

string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
foreach(component IN LISTS CPACK_COMPONENTS_ALL)
  string(TOUPPER ${component} key)
  set(changelog ${CPACK_TEMPORARY_DIRECTORY}/${component}/usr/share/doc/${CPACK_DEBIAN_${key}_PACKAGE_NAME}/changelog)
  file(WRITE ${changelog} "muster (${CPACK_PACKAGE_VERSION}) unstable; urgency=medium\n\n"
       "  * See /usr/share/doc/muster/CHANGELOG.md.\n\n -- ${CPACK_PACKAGE_CONTACT}  ${date}\n")
  file(CHMOD ${changelog} PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
  compress(${changelog})
endforeach()

if("runtime" IN_LIST CPACK_COMPONENTS_ALL)
  set(root ${CPACK_TEMPORARY_DIRECTORY}/runtime)
  compress(--recursive ${root}/usr/share/man)
  # The path is absolute, because the loader ignores $ORIGIN in a program that has been given capabilities.
  execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/bundle-libraries c++ ${root}/usr /usr/lib/muster
                  COMMAND_ERROR_IS_FATAL ANY)
  # This file tells dpkg-shlibdeps that the bundled libraries need no package. cpack removes it afterwards.
  file(GLOB bundled RELATIVE ${root}/usr/lib/muster ${root}/usr/lib/muster/*)
  list(TRANSFORM bundled REPLACE "[.]so[.](.*)" " \\1\n")
  file(WRITE ${root}/debian/shlibs.local ${bundled})
  execute_process(COMMAND install -D -m 644 ${CMAKE_CURRENT_LIST_DIR}/needrestart.conf
                          ${root}/etc/needrestart/conf.d/muster.conf COMMAND_ERROR_IS_FATAL ANY)
endif()
