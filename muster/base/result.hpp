#pragma once

#include <utility>

#include <tl/expected.hpp>

#include "muster/base/enum_format.hpp"
#include "muster/base/error.hpp"
#include "muster/base/format.hpp"

namespace muster {

/// A value or an error.
template <typename T>
using result = tl::expected<T, error>;

/// Makes a failed `result` from a code and a formatted message.
template <typename... Args>
[[nodiscard]] tl::unexpected<error> fail(errc code, fmt::format_string<Args...> message_format, Args&&... args) {
  return tl::unexpected<error>{error{code, fmt::format(message_format, std::forward<Args>(args)...)}};
}

/// Passes an error on unchanged.
[[nodiscard]] inline tl::unexpected<error> fail(error cause) { return tl::unexpected<error>{std::move(cause)}; }

}  // namespace muster
