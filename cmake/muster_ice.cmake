# Finds Ice 3.7 in the C++11 mapping. Without it there is muster::actors, but no muster::runtime and no registry.

if(CMAKE_DISABLE_FIND_PACKAGE_Ice AND NOT MUSTER_REGISTRY)
  return()
endif()
# The machine's Ice may have been upgraded since the last run. Ice 3.8 has no library for C++11.
if(ICE_LIBRARY AND IS_ABSOLUTE "${ICE_LIBRARY}" AND NOT EXISTS "${ICE_LIBRARY}")
  foreach(path ICE_INCLUDE_DIR ICE_LIBRARY ICESSL_LIBRARY SLICE2CPP_PROGRAM ICE_SLICE_DIR)
    unset(${path} CACHE)
  endforeach()
endif()
find_path(ICE_INCLUDE_DIR Ice/Ice.h)
set(ice_version "")
foreach(header IceUtil/Config.h Ice/Config.h) # Ice 3.8 has its version in the second
  if(NOT ice_version AND EXISTS "${ICE_INCLUDE_DIR}/${header}")
    file(STRINGS "${ICE_INCLUDE_DIR}/${header}" ice_version REGEX "define +ICE_STRING_VERSION")
    string(REGEX MATCH "[0-9]+\\.[0-9][^\"]*" ice_version "${ice_version}")
  endif()
endforeach()
if(ice_version AND NOT ice_version MATCHES "^3\\.7")
  set(found "${ICE_INCLUDE_DIR} has Ice ${ice_version}")
  unset(ICE_INCLUDE_DIR CACHE) # so that the next run searches again
  if(MUSTER_REGISTRY)
    message(FATAL_ERROR "The registry needs Ice 3.7 to build, but ${found}. Name the folder of Ice 3.7 in "
        "CMAKE_PREFIX_PATH, or build only the library with -DMUSTER_REGISTRY=OFF. Your own clients and servers may use "
        "Ice 3.6, 3.7 or 3.8.")
  endif()
  message(STATUS "${found} and not 3.7, so Muster defines muster::actors but not muster::runtime")
  return()
endif()
find_library(ICE_LIBRARY Ice++11)
find_library(ICESSL_LIBRARY IceSSL++11)
find_program(SLICE2CPP_PROGRAM slice2cpp)
find_path(ICE_SLICE_DIR Ice/Identity.ice PATH_SUFFIXES share/ice/slice share/slice
          HINTS ${ICE_INCLUDE_DIR}/.. NO_CMAKE_FIND_ROOT_PATH)
if(NOT (ICE_INCLUDE_DIR AND ICE_LIBRARY AND ICESSL_LIBRARY AND SLICE2CPP_PROGRAM AND ICE_SLICE_DIR))
  if(MUSTER_REGISTRY)
    muster_require(FALSE "Ice 3.7 for C++11, with slice2cpp and the Slice files"
        "libzeroc-ice-dev zeroc-ice-compilers zeroc-ice-slice")
  else()
    message(STATUS "Ice 3.7 was not found, so Muster defines muster::actors but not muster::runtime")
  endif()
  return()
endif()

add_library(muster_zeroc_ice INTERFACE)
set_target_properties(muster_zeroc_ice PROPERTIES EXPORT_NAME zeroc_ice)
target_compile_definitions(muster_zeroc_ice INTERFACE ICE_CPP11_MAPPING)
target_include_directories(muster_zeroc_ice SYSTEM INTERFACE $<BUILD_INTERFACE:${ICE_INCLUDE_DIR}>)
target_link_libraries(muster_zeroc_ice INTERFACE ${ICE_LIBRARY} ${ICESSL_LIBRARY} Threads::Threads)
