#pragma once

namespace muster {

/// Stands in for `= delete("reason")` of C++26. As the default template argument of a deleted overload, it appears in
/// the error of g++. Clang prints the declaration's line instead, so end that with a comment. A `static_assert` would
/// break the programs that test the call in a `requires` expression.
struct deletion_reason {
  char text[120];  // NOLINT(modernize-avoid-c-arrays): the compiler prints only this type as a plain string
};

}  // namespace muster
