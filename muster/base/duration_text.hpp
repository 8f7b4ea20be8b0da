#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "muster/base/instant.hpp"

namespace muster {

/// Parses a HOCON duration: a decimal number, optional blanks and a unit, as in `500ms`, `1.5 s` or `2 minutes`. The
/// default unit is milliseconds. Returns nullopt if the text is malformed, negative or above about 292 years.
[[nodiscard]] std::optional<duration> parse_duration(std::string_view text);

/// True for a unit of time, such as `s` or `seconds`.
[[nodiscard]] bool is_duration_unit(std::string_view word) noexcept;

/// Formats `value` in the largest unit that gives a whole number: `1500ms`, `2s`, `1h`.
[[nodiscard]] std::string to_duration_text(duration value);

}  // namespace muster
