# Compiler cache, linker, sanitizers and warnings. Missing tools are skipped. When Muster is a subproject, the parent
# project makes these choices and Muster's warnings are off.
add_library(muster_warnings INTERFACE)

# A libstdc++ that was built for an old glibc, such as conda-forge's, waits by the wall clock even for a steady deadline.
# All timers would then stall when that clock is set back. The code is inline, so this definition is enough.
include(CheckCXXSymbolExists)
check_cxx_symbol_exists(pthread_cond_clockwait pthread.h MUSTER_HAS_CLOCKWAIT)
add_compile_definitions($<$<BOOL:${MUSTER_HAS_CLOCKWAIT}>:_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1>)

if(NOT PROJECT_IS_TOP_LEVEL)
  target_compile_options(muster_warnings INTERFACE -w)
  return()
endif()

include(release_flags)

find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # ccache does not recognise GCC by the name c++, and would reuse a precompiled header only with equal file times.
  set(compiler_type auto)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    set(compiler_type gcc)
  endif()
  # Paths below the checkout are hashed relative to it, so two checkouts of the same sources share the cache.
  # In ccache's depend mode they would not, because the files of a unity build have absolute paths in them.
  set(CMAKE_CXX_COMPILER_LAUNCHER
      ${CMAKE_COMMAND} -E env CCACHE_COMPILERTYPE=${compiler_type}
      CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_SLOPPINESS=pch_defines,time_macros
      ${CCACHE_PROGRAM})
  add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)
endif()

if(MUSTER_KEEP_WARNINGS)
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER ${PROJECT_SOURCE_DIR}/tools/keep-warnings)
endif()

# Prefer mold, then lld, because linking dozens of test programs takes a large part of each rebuild. Link-time
# optimisation keeps the compiler's own linker, which has the plug-in for it.
if(NOT "${CMAKE_CXX_FLAGS} ${CMAKE_EXE_LINKER_FLAGS}" MATCHES "-fuse-ld=|--ld-path=|-flto"
   AND NOT CMAKE_LINKER_TYPE AND NOT CMAKE_INTERPROCEDURAL_OPTIMIZATION AND NOT CMAKE_CROSSCOMPILING)
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=mold MUSTER_HAS_MOLD)
  if(MUSTER_HAS_MOLD)
    add_link_options(-fuse-ld=mold)
    if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
      # The first copy of an inline function wins, and a test's own copies are not optimised. mold takes any order.
      string(REPLACE "<OBJECTS>" "" CMAKE_CXX_LINK_EXECUTABLE "${CMAKE_CXX_LINK_EXECUTABLE}")
      string(APPEND CMAKE_CXX_LINK_EXECUTABLE " <OBJECTS>")
    endif()
  else()
    check_linker_flag(CXX -fuse-ld=lld MUSTER_HAS_LLD)
    add_link_options($<$<BOOL:${MUSTER_HAS_LLD}>:-fuse-ld=lld>)
  endif()
endif()

if(CMAKE_CXX_COMPILER_ID MATCHES "Clang" AND MUSTER_PCH)
  # Without timestamps, ccache can reuse a precompiled header of the same content.
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
endif()
if(NOT MUSTER_SANITIZE AND NOT "${CMAKE_CXX_FLAGS} ${CMAKE_EXE_LINKER_FLAGS}" MATCHES "as-needed|-fsanitize=")
  # Not with sanitizers: the linker would drop libraries whose functions they intercept, such as libcrypt.
  add_link_options(-Wl,--as-needed)
endif()

if(MUSTER_SANITIZE)
  add_compile_options(-fsanitize=${MUSTER_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${MUSTER_SANITIZE})
  if(MUSTER_SANITIZE MATCHES "undefined")
    # The vptr check needs type information from libraries that are not instrumented. The null, object-size and
    # alignment checks take a quarter of the compile time. AddressSanitizer finds the same errors as the null and
    # object-size checks. The alignment check is not needed, because decoders copy values out of byte buffers.
    add_compile_options(-fno-sanitize=vptr,null,object-size,alignment)
  endif()
  if(MUSTER_SANITIZE MATCHES "thread" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # GCC warns that ThreadSanitizer does not see the fences in Boost.Asio. That is harmless, because mutexes also
    # order the accesses to the same data.
    add_compile_options(-Wno-tsan)
  endif()
endif()

if(MUSTER_COVERAGE)
  include(coverage)
endif()

# Muster's own targets link muster_warnings; generated code does not. tools/lint adds clang's -Wthread-safety and
# -Wshadow. GCC's -Wshadow also rejects a variable that is named after its type, which is our style.
target_compile_options(muster_warnings INTERFACE
    -Wall -Wextra -Wpedantic -Wconversion -Wsign-conversion -Wnon-virtual-dtor -Woverloaded-virtual
    -Wextra-semi -Wcast-align -Wformat=2 -Wimplicit-fallthrough -Wundef
    -Wno-unused-parameter # Ice's dispatch passes an Ice::Current to every operation
    $<$<CXX_COMPILER_ID:GNU>:-Wduplicated-cond -Wlogical-op>)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC 16 raises this warning falsely, inside the standard library's code that it has inlined.
  target_compile_options(muster_warnings INTERFACE -Wno-maybe-uninitialized)
endif()
if(MUSTER_WERROR)
  target_compile_options(muster_warnings INTERFACE -Werror)
endif()
