# muster_compile_together(<target> [file...])
#
# With MUSTER_UNITY, compiles the sources of the target in batches, except for the named files. parallel_build.cmake
# chooses the size of a batch.
function(muster_compile_together target)
  if(MUSTER_UNITY)
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${MUSTER_UNITY_BATCH_SIZE})
    if(ARGN)
      set_source_files_properties(${ARGN} TARGET_DIRECTORY ${target} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
    endif()
    target_compile_options(${target} PRIVATE
        $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage ${MUSTER_GCC_MEMORY_OPTIONS}>)
  endif()
endfunction()

# muster_busy(<target>): optimises the target for AddressSanitizer and coverage too. That doubles its compile time, so
# use it only for code in which the tests spend much time.
function(muster_busy target)
  if(MUSTER_SANITIZE MATCHES "address" OR MUSTER_COVERAGE)
    target_compile_options(${target} PRIVATE -O1)
  endif()
endfunction()

# muster_cold(<target>): optimises the target less in a release build, which saves a third of its compile time. Use it
# for code in which the benchmarks spend little time. Does nothing if the user has chosen an optimisation level.
function(muster_cold target)
  target_compile_options(${target} PRIVATE ${MUSTER_COLD_OPTIONS})
endfunction()

# muster_precompile(<target> header...): precompiles headers that most sources of the target include. Does nothing with
# MUSTER_UNITY, which reads them only once anyway.
function(muster_precompile target)
  if(MUSTER_PCH AND NOT MUSTER_UNITY)
    target_precompile_headers(${target} PRIVATE ${ARGN})
  endif()
endfunction()

# muster_keep_threaded(<list> [subfolder]): removes the files that do not include <thread> from the list, except for those
# in the subfolder.
function(muster_keep_threaded list)
  foreach(file IN LISTS ${list})
    file(STRINGS ${file} found REGEX "^#include <thread>")
    cmake_path(GET file PARENT_PATH parent)
    if(NOT found AND NOT parent STREQUAL "${CMAKE_CURRENT_SOURCE_DIR}/${ARGN}")
      list(REMOVE_ITEM ${list} ${file})
    endif()
  endforeach()
  return(PROPAGATE ${list})
endfunction()

# muster_link_folders(<target> DEPENDS folder...): links the libraries of these folders, named by their paths below
# muster/. These lists are the arrows of the design: tools/tidy checks all includes and docs/internals/architecture.md against them.
function(muster_link_folders target)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" DEPENDS)
  foreach(folder IN LISTS arg_DEPENDS)
    get_property(library GLOBAL PROPERTY MUSTER_LIBRARY_OF_${folder})
    if(NOT library)
      message(FATAL_ERROR "${target} depends on muster/${folder}, which CMakeLists.txt has not added before it")
    endif()
    target_link_libraries(${target} PUBLIC ${library})
  endforeach()
endfunction()

# Programs link a folder's library as muster::<name>, except for the following.
set(MUSTER_PUBLIC_NAME_OF_runtime actors)
set(MUSTER_PUBLIC_NAME_OF_ice_runtime runtime)

# muster_glob_folder(<list>): the *.cpp of this folder, and of its subfolders that have no CMakeLists.txt.
function(muster_glob_folder list)
  file(GLOB_RECURSE ${list} CONFIGURE_DEPENDS *.cpp)
  file(GLOB libraries */CMakeLists.txt)
  foreach(library IN LISTS libraries)
    cmake_path(GET library PARENT_PATH subfolder)
    file(GLOB_RECURSE others ${subfolder}/*.cpp)
    list(REMOVE_ITEM ${list} ${others})
  endforeach()
  return(PROPAGATE ${list})
endfunction()

# muster_folder([DEPENDS folder...] [LIBRARIES lib...] [TEST_LIBRARIES lib...] [PCH header...]
#               [TOGETHER] [ALONE file...] [COLD] [BUSY] [BUSY_TESTS] [THREADS [subfolder]] [SHARED_TESTS file...])
#
# Builds the static library muster_<name> (alias muster::<name>) from the *.cpp of the folder and its subfolders, and
# the test program <name>_test from their *.test.cpp. The name is the folder's path below muster/ or muster/grid/, with
# _ for /.
# - DEPENDS: the folders that this one may include; see muster_link_folders.
# - TOGETHER: the sources can share a translation unit, except those listed under ALONE.
# - COLD: applies muster_cold to the library.
# - BUSY, BUSY_TESTS: applies muster_busy to the library, or to its tests.
# - SHARED_TESTS: test files of another folder that this folder's test program runs too.
# - THREADS: the folder, or this subfolder, starts threads, so ThreadSanitizer runs all its tests. Elsewhere it runs only
#   the test files that include <thread>, and it builds only the libraries that those tests link.
function(muster_folder)
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR}/muster ${CMAKE_CURRENT_SOURCE_DIR})
  string(REGEX REPLACE "^grid/" "" name ${folder})
  string(REPLACE "/" "_" name ${name})
  cmake_parse_arguments(PARSE_ARGV 0 arg "TOGETHER;COLD;BUSY;BUSY_TESTS" "THREADS" "DEPENDS;LIBRARIES;TEST_LIBRARIES;PCH;ALONE;SHARED_TESTS")
  if(arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "muster_folder in muster/${folder}: unknown arguments: ${arg_UNPARSED_ARGUMENTS}")
  endif()
  set(target muster_${name})
  muster_glob_folder(sources)
  set(tests ${sources})
  list(FILTER tests INCLUDE REGEX "\\.test\\.cpp$")
  list(FILTER sources EXCLUDE REGEX "\\.test\\.cpp$")

  if(NOT TARGET ${target}) # see cmake/longest_first
    add_library(${target} STATIC)
  endif()
  target_sources(${target} PRIVATE ${sources})
  if(MUSTER_SANITIZE MATCHES "thread")
    set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)
    if(NOT "THREADS" IN_LIST arg_KEYWORDS_MISSING_VALUES)
      muster_keep_threaded(tests ${arg_THREADS})
    endif()
  endif()
  set(public_name ${name})
  if(DEFINED MUSTER_PUBLIC_NAME_OF_${name})
    set(public_name ${MUSTER_PUBLIC_NAME_OF_${name}})
  endif()
  add_library(muster::${public_name} ALIAS ${target})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${public_name})
  target_include_directories(${target} PUBLIC
      $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
  target_compile_features(${target} PUBLIC cxx_std_23)
  muster_link_folders(${target} DEPENDS ${arg_DEPENDS})
  target_link_libraries(${target} PUBLIC ${arg_LIBRARIES} PRIVATE $<BUILD_INTERFACE:muster_warnings>)
  # A program may link the library of actors into a shared library. Calls within it need not be replaceable.
  if(NOT folder MATCHES "^grid/")
    set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE ON)
    target_compile_options(${target} PRIVATE -fno-semantic-interposition)
  endif()
  if(arg_COLD)
    muster_cold(${target})
  endif()
  if(arg_BUSY)
    muster_busy(${target})
  endif()
  if(arg_PCH)
    muster_precompile(${target} ${arg_PCH})
  endif()
  if(arg_TOGETHER)
    muster_compile_together(${target} ${arg_ALONE})
  endif()
  set_property(GLOBAL PROPERTY MUSTER_LIBRARY_OF_${folder} ${target})
  set_property(GLOBAL APPEND PROPERTY MUSTER_LIBRARIES ${target})

  if(tests AND MUSTER_TESTS)
    set(busy "")
    if(arg_BUSY_TESTS)
      set(busy BUSY)
    endif()
    muster_test(${name}_test ${busy} LABEL ${name} SOURCES ${tests} ${arg_SHARED_TESTS}
        LIBRARIES ${target} ${arg_TEST_LIBRARIES})
    if(arg_TOGETHER)
      muster_compile_together(${name}_test ${arg_ALONE})
    endif()
  endif()
endfunction()

# muster_test_path(<macro> <path> file...): defines the macro as that path for these sources alone. If all sources of a
# program had it, their commands would differ between checkouts, and the compiler cache could not share their objects.
function(muster_test_path macro path)
  set_property(SOURCE ${ARGN} APPEND PROPERTY COMPILE_DEFINITIONS ${macro}="${path}")
endfunction()
