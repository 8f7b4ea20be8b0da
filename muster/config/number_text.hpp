#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace muster::config {

/// Reads a decimal integer. As in Ice, a leading '+' is allowed. Returns nullopt for any other text.
[[nodiscard]] inline std::optional<std::int64_t> parse_integer(std::string_view text) {
  if (text.size() > 1 && text.front() == '+' && text[1] != '-') text.remove_prefix(1);
  std::int64_t value = 0;
  const auto [end, error_code] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (text.empty() || error_code != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

}  // namespace muster::config
