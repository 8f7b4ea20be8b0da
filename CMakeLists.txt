cmake_minimum_required(VERSION 3.25)
if(NOT DEFINED CMAKE_PROJECT_VERSION)
  set(whole_has_no_version ON)
endif()
project(muster VERSION 0.1.0 LANGUAGES CXX
        DESCRIPTION "A service registry for C++ and Ice systems")

# As a subproject (FetchContent, add_subdirectory), Muster defines only the libraries for actors. This file's settings
# apply only to Muster, and a library is built only if a target of the parent links it.
if(PROJECT_IS_TOP_LEVEL)
  set(is_part OFF)
  if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE Release CACHE STRING "Debug or Release" FORCE)
  endif()
else()
  set(is_part ON)
  if(whole_has_no_version)
    # Otherwise the parent's packages would get Muster's version.
    foreach(number "" _MAJOR _MINOR _PATCH _TWEAK)
      unset(CMAKE_PROJECT_VERSION${number} CACHE)
    endforeach()
  endif()
endif()
set_directory_properties(PROPERTIES EXCLUDE_FROM_ALL ${is_part} SYSTEM ${is_part})

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ${PROJECT_IS_TOP_LEVEL})
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
set(CMAKE_ARCHIVE_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib)

option(MUSTER_REGISTRY "Build the registry and its program, not the libraries for actors alone" ${PROJECT_IS_TOP_LEVEL})
option(MUSTER_WERROR "Treat compiler warnings as errors" ${PROJECT_IS_TOP_LEVEL})
option(MUSTER_TESTS "Build tests, the simulator, benchmarks and fuzz targets" ${PROJECT_IS_TOP_LEVEL})
option(MUSTER_CORES_ONLY "Build only the folders that do not need Ice's run time, for ThreadSanitizer" OFF)
option(MUSTER_PCH "Use precompiled headers for Ice and for tests" ${PROJECT_IS_TOP_LEVEL})
option(MUSTER_BENCH "Build the benchmarks" ${PROJECT_IS_TOP_LEVEL})
option(MUSTER_FUZZ "Build the libFuzzer programs (needs clang)" OFF)
option(MUSTER_UNITY "Compile several sources of a folder at once: a whole build is quicker, a partial one slower"
       ${is_part})
set(MUSTER_SANITIZE "" CACHE STRING "Value for -fsanitize=, for example address,undefined")
if(MUSTER_TESTS AND NOT MUSTER_REGISTRY)
  message(FATAL_ERROR "MUSTER_TESTS=ON needs MUSTER_REGISTRY=ON: the tests use the program muster")
endif()

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
if(PROJECT_IS_TOP_LEVEL)
  include(GNUInstallDirs)
endif()
include(toolchain)
include(dependencies)
include(muster_folder)
include(muster_slice)

if(MUSTER_TESTS)
  enable_testing()
  include(testing)
endif()

# The folders are in dependency order: each comes after all folders that it may include.
set(folders
    slice muster/base muster/config
    muster/actor muster/membership muster/gossip muster/cluster muster/message muster/receptionist
    muster/placement muster/routing muster/os/base)
if(NOT MUSTER_CORES_ONLY)
  list(APPEND folders muster/ice/base muster/ice/cluster muster/runtime)
endif()
if(MUSTER_REGISTRY)
  list(APPEND folders
      muster/config/programs muster/metrics
      muster/descriptor muster/descriptor/xml muster/catalog muster/replication muster/locator muster/session
      muster/node_protocol muster/deployment muster/observation muster/grid_node muster/registry
      muster/transfer muster/os/store muster/os/http muster/os/daemon muster/os/processes muster/os)
  if(NOT MUSTER_CORES_ONLY)
    list(APPEND folders muster/ice/locate muster/ice/admin muster/ice/replicas muster/ice/nodes muster/ice apps)
  endif()
endif()
if(MUSTER_TESTS)
  list(APPEND folders tests/support)
  if(NOT MUSTER_CORES_ONLY)
    list(APPEND folders sim)
    if(MUSTER_BENCH)
      list(APPEND folders bench)
    endif()
    list(APPEND folders fuzz examples tests/integration)
  endif()
endif()
foreach(folder IN LISTS folders)
  add_subdirectory(${folder})
endforeach()

if(PROJECT_IS_TOP_LEVEL AND MUSTER_REGISTRY AND NOT MUSTER_CORES_ONLY)
  include(installing)
endif()
