#pragma once

#include <string_view>

namespace muster {

/// Prints the broken invariant to standard error and aborts. Release builds abort too: a process with inconsistent
/// state must not continue to write data.
[[noreturn]] void invariant_broken(const char* expression, const char* file, int line,
                                   std::string_view reason) noexcept;

}  // namespace muster

/// Asserts `expression` in every build. `reason` explains the invariant in the abort message.
#define MUSTER_INVARIANT(expression, reason) \
  ((expression) ? static_cast<void>(0) : ::muster::invariant_broken(#expression, __FILE__, __LINE__, (reason)))
