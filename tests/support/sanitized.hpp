#pragma once

// A build for coverage is as slow as one with a sanitizer.
#if defined(MUSTER_COVERAGE) || __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define MUSTER_SANITIZED true
#else
#define MUSTER_SANITIZED false
#endif
#if __has_feature(thread_sanitizer)
#define MUSTER_THREADS_SANITIZED
#endif

namespace muster::tests {

/// Whether this is a build with a sanitizer. Such a build is many times slower, so randomized tests make fewer runs; a
/// sanitizer finds its errors in the first few. cmake/testing.cmake sets the number of runs of RapidCheck tests.
inline constexpr bool sanitized = MUSTER_SANITIZED;

/// Whether the sanitizer is ThreadSanitizer, which is the slowest. It looks for data races, so a randomized test of
/// single-threaded code needs only one run under it.
#ifdef MUSTER_THREADS_SANITIZED
inline constexpr bool threads_sanitized = true;
#else
inline constexpr bool threads_sanitized = false;
#endif

}  // namespace muster::tests
