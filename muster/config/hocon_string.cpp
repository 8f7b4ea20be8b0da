#include "muster/config/hocon_string.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

#include <fmt/format.h>

#include "muster/base/utf8.hpp"

namespace muster::config {
namespace {

constexpr std::string_view escapes = R"(\" \\ \/ \b \f \n \r \t and \u with four hexadecimal digits)";

/// Reads four hexadecimal digits.
std::optional<std::uint32_t> read_code_unit(text_cursor& at) {
  std::uint32_t value = 0;
  for (int count = 0; count < 4; ++count) {
    const char digit = at.peek();
    const int digit_value = digit >= '0' && digit <= '9'   ? digit - '0'
                            : digit >= 'a' && digit <= 'f' ? digit - 'a' + 10
                            : digit >= 'A' && digit <= 'F' ? digit - 'A' + 10
                                                           : -1;
    if (digit_value < 0) return std::nullopt;
    value = value * 16 + static_cast<std::uint32_t>(digit_value);
    at.skip();
  }
  return value;
}

bool is_high_surrogate(std::uint32_t unit) { return unit >= 0xd800 && unit <= 0xdbff; }
bool is_low_surrogate(std::uint32_t unit) { return unit >= 0xdc00 && unit <= 0xdfff; }

/// Reads the character after `\u`. A character beyond U+FFFF needs two such escapes.
std::optional<char32_t> read_character(text_cursor& at) {
  const auto first = read_code_unit(at);
  if (!first || *first == 0 || is_low_surrogate(*first)) return std::nullopt;
  if (!is_high_surrogate(*first)) return static_cast<char32_t>(*first);
  if (!at.next_is("\\u")) return std::nullopt;
  at.skip(2);
  const auto second = read_code_unit(at);
  if (!second || !is_low_surrogate(*second)) return std::nullopt;
  return static_cast<char32_t>(0x10000 + ((*first - 0xd800) << 10U) + (*second - 0xdc00));
}

std::optional<char> simple_escape(char letter) {
  switch (letter) {
    case '"':
    case '\\':
    case '/': return letter;
    case 'b': return '\b';
    case 'f': return '\f';
    case 'n': return '\n';
    case 'r': return '\r';
    case 't': return '\t';
    default: return std::nullopt;
  }
}

}  // namespace

tl::expected<void, syntax_error> read_hocon_string(text_cursor& at, std::string& into) {
  const auto refuse = [](text_position where, std::string sentence) {
    return tl::unexpected<syntax_error>{syntax_error{where, std::move(sentence)}};
  };
  const text_position opened = at.position();
  if (at.next_is("\"\"\"")) {
    return refuse(opened,
                  "strings in triple quotes are not supported; write one line in double quotes, with \\n in it");
  }
  at.skip();
  while (true) {
    const char next = at.peek();
    if (at.at_end() || next == '\n' || next == '\r') {
      return refuse(opened, "this string is not closed; the second quote must be on the same line");
    }
    if (next == '"') {
      at.skip();
      return {};
    }
    const text_position where = at.position();
    if (static_cast<unsigned char>(next) < 0x20) {
      return refuse(where, fmt::format("a string contains the control character U+{:04X}; write it as an escape: {}",
                                       static_cast<unsigned char>(next), escapes));
    }
    if (next != '\\') {
      const std::size_t size = utf8_length(at.rest());
      into += at.rest().substr(0, size);
      at.skip(size);
      continue;
    }
    at.skip();
    if (at.peek() == 'u') {
      at.skip();
      const auto character = read_character(at);
      if (!character) {
        return refuse(where,
                      "this escape is not a valid character; write \\u with four hexadecimal digits, but not 0000; a "
                      "character beyond U+FFFF needs two such escapes");
      }
      append_utf8(into, *character);
      continue;
    }
    const auto plain = simple_escape(at.peek());
    if (!plain) return refuse(where, fmt::format("this escape is not known; the escapes are {}", escapes));
    into.push_back(*plain);
    at.skip();
  }
}

}  // namespace muster::config
