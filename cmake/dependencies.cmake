# The libraries come from Debian's packages (tools/packages.txt). Ice and LMDB have no CMake package there.

include(muster_require)

if(MUSTER_REGISTRY AND MUSTER_CONSOLE AND NOT MUSTER_CORES_ONLY)
  find_program(NPM_PROGRAM npm)
  execute_process(COMMAND node --version OUTPUT_VARIABLE node_version OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  string(REGEX REPLACE "^v" "" node_version "${node_version}")
  if(NOT NPM_PROGRAM OR NOT node_version VERSION_GREATER_EQUAL 26)
    message(FATAL_ERROR "The console needs Node.js 26 or later with npm on the PATH, so install that, or build without "
        "the console with -DMUSTER_CONSOLE=OFF.")
  endif()
endif()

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
  foreach(part asio crc endian pfr serialization smart_ptr unordered uuid)
    list(APPEND MUSTER_BOOST_PARTS $<TARGET_NAME_IF_EXISTS:Boost::${part}>)
  endforeach()
endif()
if(TARGET Boost::headers AND (NOT Boost_VERSION OR NOT boost_is_installed))
  set(Boost_FOUND TRUE)
endif()

# The default Boost of Debian 12 is too old, so its packages need a version in their names.
cmake_host_system_information(RESULT codename QUERY DISTRIB_VERSION_CODENAME)
set(boost_suffix -dev)
if(codename STREQUAL "bookworm")
  set(boost_suffix 1.81-dev)
endif()

muster_require(Boost_FOUND "Boost 1.81 or later (only its headers)" libboost${boost_suffix} libboost-devel)
muster_require(fmt_FOUND fmt libfmt-dev fmt)
muster_require(OPENSSL_FOUND "OpenSSL 3 or later" libssl-dev openssl)

include(muster_ice)

if(MUSTER_REGISTRY)
  if(NOT TARGET Boost::json)
    muster_require(FALSE "Boost.JSON 1.81 or later" libboost-json${boost_suffix})
  endif()
  if(fmt_FOUND) # without it, spdlog's package fails
    find_package(spdlog QUIET)
  endif()
  muster_require(spdlog_FOUND spdlog libspdlog-dev)
  find_package(CURL 7.85 QUIET)
  muster_require(CURL_FOUND "libcurl 7.85 or later, with OpenSSL" libcurl4-openssl-dev)
  find_package(EXPAT QUIET)
  muster_require(EXPAT_FOUND Expat libexpat1-dev)
  find_package(BZip2 QUIET)
  muster_require(BZIP2_FOUND bzip2 libbz2-dev)
  find_path(CLI11_INCLUDE_DIR CLI/CLI.hpp)
  muster_require(CLI11_INCLUDE_DIR CLI11 libcli11-dev)

  find_package(PkgConfig QUIET)
  muster_require(PKG_CONFIG_FOUND pkg-config pkg-config)
  foreach(row "LMDB;lmdb;liblmdb-dev" "XXHASH;libxxhash;libxxhash-dev" "LDNS;ldns;libldns-dev" "RE2;re2;libre2-dev"
              "PROMETHEUS;prometheus-cpp-core;prometheus-cpp-dev" "CRYPT;libcrypt;libcrypt-dev")
    list(POP_FRONT row name module package)
    pkg_check_modules(${name} QUIET IMPORTED_TARGET ${module})
    muster_require(${name}_FOUND ${module} ${package})
  endforeach()
  pkg_check_modules(SYSTEMD IMPORTED_TARGET libsystemd)
endif()

if(MUSTER_TESTS)
  find_package(GTest QUIET)
  if(NOT TARGET GTest::gmock)
    muster_require(FALSE "GoogleTest and GoogleMock, for the tests" "libgtest-dev libgmock-dev" "gtest gmock")
  endif()
  find_package(rapidcheck QUIET)
  muster_require(rapidcheck_FOUND "RapidCheck, for the tests" librapidcheck-dev rapidcheck)
  if(MUSTER_REGISTRY AND NOT MUSTER_CORES_ONLY)
    find_package(SQLite3 QUIET)
    muster_require(SQLite3_FOUND "SQLite, for an example" libsqlite3-dev)
    if(MUSTER_BENCH)
      find_package(benchmark QUIET)
      muster_require(benchmark_FOUND "Google Benchmark, for the benchmarks" libbenchmark-dev)
    endif()
  endif()
endif()

muster_stop_if_missing()
if(NOT MUSTER_REGISTRY)
  return()
endif()

set_target_properties(PkgConfig::RE2 PROPERTIES INTERFACE_COMPILE_OPTIONS "") # -pthread rules out precompiled headers

# The interface libraries get a short name each, so that a folder's CMakeLists.txt is easy to read.
add_library(muster_systemd INTERFACE)
if(SYSTEMD_FOUND)
  target_compile_definitions(muster_systemd INTERFACE MUSTER_HAVE_SYSTEMD=1)
  target_link_libraries(muster_systemd INTERFACE PkgConfig::SYSTEMD)
endif()
add_library(muster_spdlog INTERFACE)
target_link_libraries(muster_spdlog INTERFACE spdlog::spdlog)
target_compile_definitions(muster_spdlog INTERFACE SPDLOG_FMT_EXTERNAL)
