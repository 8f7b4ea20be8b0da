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

/// Makes a failed `result` from a code and a formatted message.
template <typename... Args>
[[nodiscard]] std::unexpected<error> fail(errc code, fmt::format_string<Args...> message_format, Args&&... args) {
  return std::unexpected<error>{error{code, fmt::format(message_format, std::forward<Args>(args)...)}};
}

/// Passes an error on unchanged.
[[nodiscard]] inline std::unexpected<error> fail(error cause) { return std::unexpected<error>{std::move(cause)}; }

}  // namespace muster
