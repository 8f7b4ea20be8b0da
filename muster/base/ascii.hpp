#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace muster {

/// Converts A to Z to lower case and keeps all other bytes, whatever the locale.
[[nodiscard]] inline std::string in_lower_case(std::string_view text) {
  std::string out{text};
  for (char& c : out) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return out;
}

[[nodiscard]] constexpr bool is_ascii_alphanumeric(char c) noexcept {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

/// Whether the text has only letters, digits and the characters of `others`.
[[nodiscard]] inline bool is_word_with(std::string_view others, std::string_view text) noexcept {
  return std::ranges::all_of(text, [&](char c) { return is_ascii_alphanumeric(c) || others.contains(c); });
}

}  // namespace muster
