#pragma once

namespace muster {

/// Emulates C++26's `= delete("reason")`. Use it as the default template argument of a deleted overload, and g++ shows
/// the text in its error. Clang prints only the declaration's source line, so also end that line with a comment that
/// gives the reason. A `static_assert` is no alternative, because it would break programs that test the call in a
/// `requires` expression.
struct deletion_reason {
  char text[120];  // NOLINT(modernize-avoid-c-arrays): the compiler prints only this type as a plain string
};

}  // namespace muster
