#pragma once

#include <version>

#if __has_feature(thread_sanitizer)
#define MUSTER_SANITIZER_FLAG "-fsanitize=thread"
#elif __has_feature(memory_sanitizer)
#define MUSTER_SANITIZER_FLAG "-fsanitize=memory"
#elif defined(_GLIBCXX_SANITIZE_VECTOR) && defined(_GLIBCXX_SANITIZE_STD_ALLOCATOR)
#define MUSTER_SANITIZER_FLAG "-fsanitize=address -D_GLIBCXX_SANITIZE_VECTOR"
#endif

#if defined(_LIBCPP_VERSION) || (defined(_GLIBCXX_USE_CXX11_ABI) && _GLIBCXX_USE_CXX11_ABI == 0)
#define MUSTER_HAS_OTHER_ABI
#endif

/// Detects the compiler flags that work only if the library was compiled with them too. Each variable below exists only
/// in a program with such a flag. Its initialiser runs before `main`, and so before the mismatch can crash the program.
namespace muster::build_flags {

/// Returns whether the library was compiled with the flag. If not, prints a warning with the remedy to standard error.
bool check(const char* flag) noexcept;

#ifdef MUSTER_SANITIZER_FLAG
inline const bool sanitizer_matches = check(MUSTER_SANITIZER_FLAG);
#endif
#ifdef _GLIBCXX_DEBUG
inline const bool debug_mode_matches = check("-D_GLIBCXX_DEBUG");
#endif

#ifdef MUSTER_HAS_OTHER_ABI
/// A program with a different standard library or string ABI fails to link. This function's name then appears among the
/// linker's errors, and tells the user what to do.
// NOLINTNEXTLINE(readability-identifier-naming)
bool build_Muster_with_FetchContent_to_match_your_stdlib_and_GLIBCXX_USE_CXX11_ABI() noexcept;
inline const bool abi_matches = build_Muster_with_FetchContent_to_match_your_stdlib_and_GLIBCXX_USE_CXX11_ABI();
#endif

}  // namespace muster::build_flags
