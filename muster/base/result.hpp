#pragma once

#include <expected>
#include <utility>

#include "muster/base/enum_format.hpp"
#include "muster/base/error.hpp"
#include "muster/base/format.hpp"

namespace muster {

/// A value or an error.
template <typename T>
using result = std::expected<T, error>;

/// The part of `fail` that does not depend on the arguments' types. Inlining it into thousands of callers would slow
/// the build down.
[[nodiscard, gnu::cold]] std::unexpected<error> format_failure(errc code, fmt::string_view message_format,
                                                               fmt::format_args args);

/// Makes a failed `result` from a code and a formatted message.
template <typename... Args>
[[nodiscard]] std::unexpected<error> fail(errc code, fmt::format_string<Args...> message_format, Args&&... args) {
  // fmt 12.2 deprecates the conversion to a string view, and fmt 9 (Debian 12) has no `get`.
#if FMT_VERSION >= 120000
  return format_failure(code, message_format.get(), fmt::make_format_args(args...));
#else
  return format_failure(code, message_format, fmt::make_format_args(args...));
#endif
}

/// Passes an error on unchanged.
[[nodiscard, gnu::cold]] std::unexpected<error> fail(const error& cause);
[[nodiscard, gnu::cold]] std::unexpected<error> fail(error&& cause);

}  // namespace muster
