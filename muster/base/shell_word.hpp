#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace muster {

/// Quotes the text if necessary, so that a shell reads it as one word. For commands that a person may copy and paste.
[[nodiscard]] inline std::string shell_word(std::string_view text) {
  const auto is_plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view{"_-./:@+"}.contains(c);
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string{text};
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? "'\\''" : std::string(1, c);
  return out + "'";
}

}  // namespace muster
