#include "muster/base/control_characters.hpp"

#include <algorithm>
#include <cstddef>

#include <fmt/core.h>

#include "muster/base/utf8.hpp"

namespace muster {
namespace {

/// Returns the first UTF-8 character, or only the first byte if that character is invalid. `text` must not be empty.
std::string_view first_character_of(std::string_view text) noexcept {
  return text.substr(0, std::max<std::size_t>(utf8_length(text), 1));
}

bool is_control_character(std::string_view character) noexcept {
  if (character.size() > 1) return character < "\xc2\xa0";
  return character < " " || character >= "\x7f";
}

}  // namespace

bool has_control_character(std::string_view text) noexcept {
  while (!text.empty()) {
    const auto character = first_character_of(text);
    if (is_control_character(character)) return true;
    text.remove_prefix(character.size());
  }
  return false;
}

std::string printable(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto character = first_character_of(text);
    text.remove_prefix(character.size());
    if (character == "\t" || !is_control_character(character)) {
      out += character;
      continue;
    }
    for (const char byte : character) out += fmt::format("\\x{:02x}", static_cast<unsigned char>(byte));
  }
  return out;
}

std::string escape_controls_in_json(std::string json) {
  if (!json.contains('\x7f') && !json.contains('\xc2')) return json;
  std::string out;
  for (std::string_view rest = json; !rest.empty();) {
    const auto character = first_character_of(rest);
    rest.remove_prefix(character.size());
    // For U+007F to U+009F, the last byte of the UTF-8 form equals the code point.
    if (character == "\x7f" || (character.size() > 1 && is_control_character(character))) {
      out += fmt::format("\\u{:04x}", static_cast<unsigned char>(character.back()));
    } else {
      out += character;
    }
  }
  return out;
}

}  // namespace muster
