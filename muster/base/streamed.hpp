#pragma once

#include <iosfwd>

namespace muster::printing {

/// The parameter type of Muster's `operator<<` for T. Passing a T requires an implicit conversion, so a program's own
/// operator for T wins overload resolution instead of being ambiguous.
///
/// Declare no `operator<<` directly in the namespace `muster`: inside a specialisation of `muster::codec`, it would
/// hide the program's global operators. Use a friend for a class, and the global namespace for an enum.
template <typename T>
struct streamed {
  streamed(const T& printed) noexcept : value{printed} {}  // NOLINT(google-explicit-constructor)
  const T& value;
};

}  // namespace muster::printing
