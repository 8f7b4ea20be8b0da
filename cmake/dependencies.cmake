# Everything comes from Debian's packages (tools/packages.txt). Ice and LMDB have no CMake package there.

find_package(Threads REQUIRED)
find_package(OpenSSL 3 QUIET)

# The targets of a parent project come first, because a program must not have two versions of a library.
if(TARGET fmt::fmt)
  set(fmt_FOUND TRUE)
else()
  find_package(fmt QUIET)
endif()

set(boost_is_installed TRUE)
if(TARGET Boost::headers)
  get_target_property(boost_is_installed Boost::headers IMPORTED)
endif()
set(MUSTER_BOOST_PARTS "")
if(boost_is_installed)
  find_package(Boost 1.81 QUIET COMPONENTS json) # without it there is neither muster::client nor muster::arbiter
  find_package(Boost 1.81 QUIET)
else()
  # Boost's source tree has a folder of headers for each library.
  foreach(part asio crc endian pfr serialization smart_ptr unordered)
    list(APPEND MUSTER_BOOST_PARTS $<TARGET_NAME_IF_EXISTS:Boost::${part}>)
  endforeach()
endif()
if(TARGET Boost::headers AND (NOT Boost_VERSION OR NOT boost_is_installed))
  set(Boost_FOUND TRUE)
endif()

include(muster_expected)
muster_find_expected(expected_FOUND)

# One message names all that is missing. A row has what to find, its title, and its package in Debian and conda-forge.
set(missing "")
foreach(row "Boost_FOUND|Boost 1.81 or later (only its headers)|libboost1.81-dev|libboost-devel"
            "fmt_FOUND|fmt|libfmt-dev|fmt"
            "expected_FOUND|tl::expected|libexpected-dev|cpp-expected"
            "OPENSSL_FOUND|OpenSSL 3 or later|libssl-dev|openssl")
  string(REPLACE "|" ";" row ${row})
  list(POP_FRONT row found title debian conda)
  if(NOT ${found})
    string(APPEND missing "  ${title}\n")
    string(APPEND missing_in_debian " ${debian}")
    string(APPEND missing_in_conda " ${conda}")
  endif()
endforeach()
if(missing)
  message(FATAL_ERROR "Muster needs these libraries:\n${missing}Install them, and configure again:\n"
      "  on Debian 12:      apt install${missing_in_debian}\n"
      "  from conda-forge:  micromamba install -c conda-forge${missing_in_conda}\n"
      "If they are installed in a folder of their own, name it in CMAKE_PREFIX_PATH.")
endif()

# Ice 3.7 in the C++11 mapping. Without it there is muster::actors, but no muster::runtime and no registry.
set(ice_need "")
if(MUSTER_REGISTRY)
  set(ice_need REQUIRED)
elseif(CMAKE_DISABLE_FIND_PACKAGE_Ice)
  return()
endif()
find_path(ICE_INCLUDE_DIR Ice/Ice.h ${ice_need})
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
find_library(ICE_LIBRARY Ice++11 ${ice_need})
find_library(ICESSL_LIBRARY IceSSL++11 ${ice_need})
find_program(SLICE2CPP_PROGRAM slice2cpp ${ice_need})
find_path(ICE_SLICE_DIR Ice/Identity.ice PATH_SUFFIXES share/ice/slice share/slice ${ice_need}
          HINTS ${ICE_INCLUDE_DIR}/.. NO_CMAKE_FIND_ROOT_PATH)
if(NOT (ICE_INCLUDE_DIR AND ICE_LIBRARY AND ICESSL_LIBRARY AND SLICE2CPP_PROGRAM AND ICE_SLICE_DIR))
  message(STATUS "Ice 3.7 was not found, so Muster defines muster::actors but not muster::runtime")
  return()
endif()

add_library(muster_zeroc_ice INTERFACE)
set_target_properties(muster_zeroc_ice PROPERTIES EXPORT_NAME muster_ice_runtime) # as released
target_compile_definitions(muster_zeroc_ice INTERFACE ICE_CPP11_MAPPING)
target_include_directories(muster_zeroc_ice SYSTEM INTERFACE $<BUILD_INTERFACE:${ICE_INCLUDE_DIR}>)
target_link_libraries(muster_zeroc_ice INTERFACE ${ICE_LIBRARY} ${ICESSL_LIBRARY} Threads::Threads)

if(NOT MUSTER_REGISTRY)
  return()
endif()

find_package(PkgConfig REQUIRED)
find_package(spdlog REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(CURL 7.85 REQUIRED)
find_package(EXPAT REQUIRED)
find_package(BZip2 REQUIRED)
pkg_check_modules(LMDB REQUIRED IMPORTED_TARGET lmdb)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(PROMETHEUS REQUIRED IMPORTED_TARGET prometheus-cpp-core)
pkg_check_modules(LDNS REQUIRED IMPORTED_TARGET ldns)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
set_target_properties(PkgConfig::RE2 PROPERTIES INTERFACE_COMPILE_OPTIONS "") # -pthread rules out precompiled headers
pkg_check_modules(CRYPT REQUIRED IMPORTED_TARGET libcrypt)
pkg_check_modules(SYSTEMD IMPORTED_TARGET libsystemd)
find_path(CLI11_INCLUDE_DIR CLI/CLI.hpp REQUIRED)

# The interface libraries get a short name each, so that a folder's CMakeLists.txt is easy to read.
add_library(muster_systemd INTERFACE)
if(SYSTEMD_FOUND)
  target_compile_definitions(muster_systemd INTERFACE MUSTER_HAVE_SYSTEMD=1)
  target_link_libraries(muster_systemd INTERFACE PkgConfig::SYSTEMD)
endif()
add_library(muster_spdlog INTERFACE)
target_link_libraries(muster_spdlog INTERFACE spdlog::spdlog)
target_compile_definitions(muster_spdlog INTERFACE SPDLOG_FMT_EXTERNAL)
