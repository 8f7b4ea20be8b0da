#include "muster/config/hocon_string.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

#include <fmt/format.h>

#include "muster/base/utf8.hpp"

namespace muster::config {
namespace {

constexpr std::string_view known_escapes = R"(\" \\ \/ \b \f \n \r \t and \u with four hexadecimal digits)";

/// Reads four hexadecimal digits.
std::optional<std::uint32_t> read_code_unit(text_cursor& cursor) {
  std::uint32_t value = 0;
  for (int count = 0; count < 4; ++count) {
    const char digit = cursor.peek();
    const int digit_value = digit >= '0' && digit <= '9'   ? digit - '0'
                            : digit >= 'a' && digit <= 'f' ? digit - 'a' + 10
                            : digit >= 'A' && digit <= 'F' ? digit - 'A' + 10
                                                           : -1;
    if (digit_value < 0) return std::nullopt;
    value = value * 16 + static_cast<std::uint32_t>(digit_value);
    cursor.skip();
  }
  return value;
}

bool is_high_surrogate(std::uint32_t unit) { return unit >= 0xd800 && unit <= 0xdbff; }
bool is_low_surrogate(std::uint32_t unit) { return unit >= 0xdc00 && unit <= 0xdfff; }

/// Decodes the digits after `\u`. A character beyond U+FFFF is written as two escapes, a UTF-16 surrogate pair.
std::optional<char32_t> read_unicode_escape(text_cursor& cursor) {
  const auto first = read_code_unit(cursor);
  if (!first || *first == 0 || is_low_surrogate(*first)) return std::nullopt;
  if (!is_high_surrogate(*first)) return static_cast<char32_t>(*first);
  if (!cursor.next_is("\\u")) return std::nullopt;
  cursor.skip(2);
  const auto second = read_code_unit(cursor);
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

std::expected<void, syntax_error> read_hocon_string(text_cursor& cursor, std::string& out) {
  const auto refuse = [](text_position position, std::string message) {
    return std::unexpected<syntax_error>{syntax_error{position, std::move(message)}};
  };
  const text_position open_quote = cursor.position();
  if (cursor.next_is("\"\"\"")) {
    return refuse(open_quote,
                  "strings in triple quotes are not supported; write one line in double quotes, with \\n in it");
  }
  cursor.skip();
  while (true) {
    const char next = cursor.peek();
    if (cursor.at_end() || next == '\n' || next == '\r') {
      return refuse(open_quote, "this string is not closed; the second quote must be on the same line");
    }
    if (next == '"') {
      cursor.skip();
      return {};
    }
    const text_position position = cursor.position();
    if (static_cast<unsigned char>(next) < 0x20) {
      return refuse(position, fmt::format("a string contains the control character U+{:04X}; write it as an escape: {}",
                                          static_cast<unsigned char>(next), known_escapes));
    }
    if (next != '\\') {
      const std::size_t size = utf8_length(cursor.rest());
      out += cursor.rest().substr(0, size);
      cursor.skip(size);
      continue;
    }
    cursor.skip();
    if (cursor.peek() == 'u') {
      cursor.skip();
      const auto character = read_unicode_escape(cursor);
      if (!character) {
        return refuse(position,
                      "this escape is not a valid character; write \\u with four hexadecimal digits, but not 0000; a "
                      "character beyond U+FFFF needs two such escapes");
      }
      append_utf8(out, *character);
      continue;
    }
    const auto unescaped = simple_escape(cursor.peek());
    if (!unescaped) return refuse(position, fmt::format("this escape is not known; the escapes are {}", known_escapes));
    out.push_back(*unescaped);
    cursor.skip();
  }
}

}  // namespace muster::config
