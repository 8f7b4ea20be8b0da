#include "muster/base/utf8.hpp"

#include <cstdint>

#include <fmt/core.h>

namespace muster {

std::size_t utf8_length(std::string_view text) noexcept {
  const auto byte_at = [&](std::size_t index) -> std::uint8_t {
    return index < text.size() ? static_cast<std::uint8_t>(text[index]) : std::uint8_t{0};
  };
  const auto is_continuation = [&](std::size_t index) { return (byte_at(index) & 0xc0U) == 0x80U; };
  if (text.empty()) return 0;
  const std::uint8_t first = byte_at(0);
  if (first < 0x80) return 1;
  if (first >= 0xc2 && first <= 0xdf) return is_continuation(1) ? 2 : 0;
  // The range checks on the second byte reject overlong forms, surrogates and code points above U+10FFFF.
  if (first >= 0xe0 && first <= 0xef) {
    const bool is_in_range = first == 0xe0 ? byte_at(1) >= 0xa0 : first == 0xed ? byte_at(1) <= 0x9f : true;
    return is_in_range && is_continuation(1) && is_continuation(2) ? 3 : 0;
  }
  if (first >= 0xf0 && first <= 0xf4) {
    const bool is_in_range = first == 0xf0 ? byte_at(1) >= 0x90 : first == 0xf4 ? byte_at(1) <= 0x8f : true;
    return is_in_range && is_continuation(1) && is_continuation(2) && is_continuation(3) ? 4 : 0;
  }
  return 0;
}

std::size_t utf8_prefix_length(std::string_view text) noexcept {
  std::size_t valid_bytes = 0;
  while (const std::size_t size = utf8_length(text.substr(valid_bytes))) valid_bytes += size;
  return valid_bytes;
}

std::string_view without_byte_order_mark(std::string_view text) noexcept {
  constexpr std::string_view mark = "\xEF\xBB\xBF";
  return text.starts_with(mark) ? text.substr(mark.size()) : text;
}

std::string escape_invalid_utf8(std::string_view text) {
  std::string out;
  while (true) {
    const std::size_t valid_bytes = utf8_prefix_length(text);
    out += text.substr(0, valid_bytes);
    if (valid_bytes == text.size()) return out;
    out += fmt::format("\\x{:02x}", static_cast<std::uint8_t>(text[valid_bytes]));
    text.remove_prefix(valid_bytes + 1);
  }
}

void append_utf8(std::string& out, char32_t character) {
  const auto put = [&](std::uint32_t byte) { out.push_back(static_cast<char>(static_cast<unsigned char>(byte))); };
  const auto value = static_cast<std::uint32_t>(character);
  if (value < 0x80) {
    put(value);
  } else if (value < 0x800) {
    put(0xc0U | (value >> 6U));
    put(0x80U | (value & 0x3fU));
  } else if (value < 0x10000) {
    put(0xe0U | (value >> 12U));
    put(0x80U | ((value >> 6U) & 0x3fU));
    put(0x80U | (value & 0x3fU));
  } else {
    put(0xf0U | (value >> 18U));
    put(0x80U | ((value >> 12U) & 0x3fU));
    put(0x80U | ((value >> 6U) & 0x3fU));
    put(0x80U | (value & 0x3fU));
  }
}

}  // namespace muster
