# Read by cpack before it makes packages. Without dpkg-shlibdeps, cpack would silently omit their dependencies.
if(CPACK_GENERATOR STREQUAL "DEB")
  find_program(SHLIBDEPS_EXECUTABLE dpkg-shlibdeps)
  find_program(FILE_EXECUTABLE file)
  if(NOT SHLIBDEPS_EXECUTABLE OR NOT FILE_EXECUTABLE)
    message(FATAL_ERROR "The programs dpkg-shlibdeps and file are needed to find the package's dependencies. "
                        "Run: apt-get install dpkg-dev file")
  endif()
endif()
