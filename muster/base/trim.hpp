#pragma once

#include <algorithm>
#include <string_view>

// These functions remove the characters in `blanks` from the ends of `text`, and return a view into it. The caller
// lists the characters, because formats differ in what counts as white space.
namespace muster {

[[nodiscard]] constexpr std::string_view trim_front(std::string_view text, std::string_view blanks) noexcept {
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  return text;
}

[[nodiscard]] constexpr std::string_view trim_back(std::string_view text, std::string_view blanks) noexcept {
  return text.substr(0, text.find_last_not_of(blanks) + 1);
}

[[nodiscard]] constexpr std::string_view trim(std::string_view text, std::string_view blanks) noexcept {
  return trim_back(trim_front(text, blanks), blanks);
}

}  // namespace muster
