# The toolchain file of the presets that use clang. On its own, clang would take the standard library of Debian's GCC.
set(CMAKE_CXX_COMPILER clang++-22)
execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/../tools/clang-library-option
                OUTPUT_VARIABLE CMAKE_CXX_FLAGS_INIT OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
