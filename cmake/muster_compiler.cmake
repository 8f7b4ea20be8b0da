# Checks the C++ compiler, for Muster's build and for the projects that use its installed package.

# muster_check_compiler(<refusal>): sets <refusal> to a sentence that says what is needed, or to nothing if the compiler
# will do. Clang needs GCC's standard library, because Debian's C++ libraries are built with it.
function(muster_check_compiler refusal)
  set(gcc_min 16)
  if(DEFINED MUSTER_GCC_MIN) # for the test on aarch64, for which there is no cross compiler of version 16 yet
    set(gcc_min ${MUSTER_GCC_MIN})
  endif()
  set(found "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}")
  set(is_usable FALSE)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL gcc_min)
    set(is_usable TRUE)
  elseif(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 22)
    try_compile(is_usable SOURCE_FROM_CONTENT library.cpp
        "#include <version>\nstatic_assert(_GLIBCXX_RELEASE >= ${gcc_min});\nint main() {}\n" NO_CACHE)
    string(APPEND found " with another standard library (see its option --gcc-install-dir)")
  endif()
  set(${refusal} "" PARENT_SCOPE)
  if(NOT is_usable)
    set(needed "GCC 16 or later, or clang 22 or later with the standard library of that GCC")
    set(${refusal} "Muster needs ${needed}, but ${CMAKE_CXX_COMPILER} is ${found}." PARENT_SCOPE)
  endif()
endfunction()
