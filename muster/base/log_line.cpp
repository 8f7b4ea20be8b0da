#include "muster/base/log_line.hpp"

#include <string_view>

#include "muster/base/control_characters.hpp"

namespace muster {
namespace {

constexpr std::size_t value_bytes_max = 4096;

bool needs_quotes(std::string_view value) {
  return value.empty() || value.find_first_of(" \"=\\") != std::string_view::npos || has_control_character(value);
}

void append_escaped(std::string& out, char c) {
  switch (c) {
    case '"': out += "\\\""; return;
    case '\\': out += "\\\\"; return;
    case '\n': out += "\\n"; return;
    case '\r': out += "\\r"; return;
    case '\t': out += "\\t"; return;
    default: out += c;
  }
}

/// Cuts a value that is longer than `value_bytes_max`, without splitting a UTF-8 character.
std::string_view truncated(std::string_view value) {
  std::size_t length = value_bytes_max;
  while (length > 0 && (static_cast<unsigned char>(value[length]) & 0xc0U) == 0x80U) --length;
  return value.substr(0, length);
}

void append_value(std::string& out, std::string_view value) {
  const bool is_long = value.size() > value_bytes_max;
  const std::string_view text = is_long ? truncated(value) : value;
  if (!is_long && !needs_quotes(text)) {
    out += text;
    return;
  }
  std::string escaped;
  for (const char c : text) append_escaped(escaped, c);
  out.append("\"").append(printable(escaped));
  if (is_long) out += fmt::format("… ({} bytes)", value.size());
  out += '"';
}

}  // namespace

std::string to_log_line(const event& entry) {
  std::string out = "event=";
  append_value(out, entry.name);
  for (const event::field& field : entry.fields) {
    out += ' ';
    out += field.key;
    out += '=';
    append_value(out, field.value);
  }
  return out;
}

}  // namespace muster
