#include "muster/grid/node/environment_text.hpp"

#include <algorithm>

#include "muster/base/format.hpp"
#include "muster/base/trim.hpp"
#include "muster/base/utf8.hpp"

namespace muster::grid::node {
namespace {

constexpr std::string_view blanks = " \t";

std::string with_line_feeds(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text.substr(i, 2) != "\r\n") out += text[i] == '\r' ? '\n' : text[i];
  }
  return out;
}

char take_character(std::string_view& rest) {
  const char first = rest.front();
  rest.remove_prefix(1);
  return first;
}

void skip_blanks(std::string_view& rest) { rest.remove_prefix(std::min(rest.find_first_not_of(blanks), rest.size())); }

/// Consumes a quoted string from `rest`, which begins with the opening quote, and appends its content to `value`.
/// Returns false if the closing quote is missing.
bool take_quoted(std::string_view& rest, std::string& value) {
  const char quote = take_character(rest);
  while (!rest.empty()) {
    const char next = take_character(rest);
    if (next == quote) return true;
    const bool escapes = quote == '"' && next == '\\' && rest.find_first_of("\"\\`$\n") == 0;
    if (!escapes) {
      value += next;
    } else if (const char escaped = take_character(rest); escaped != '\n') {
      value += escaped;
    }
  }
  return false;
}

/// Consumes the rest of the line and appends it to `value`, without trailing blanks. Quotes and `#` have no special
/// meaning here.
void take_unquoted(std::string_view& rest, std::string& value) {
  std::size_t kept = value.size();
  while (!rest.empty() && !rest.starts_with('\n')) {
    const char next = take_character(rest);
    if (next != '\\') {
      value += next;
    } else if (const char escaped = rest.empty() ? '\n' : take_character(rest); escaped != '\n') {
      value += escaped;
    }
    if (!blanks.contains(next)) kept = value.size();
  }
  value.resize(kept);
}

/// Returns the variable name in `key`, the text before the `=`. Empty if that text is not a name.
std::string_view name_in(std::string_view key) {
  constexpr std::string_view export_word = "export";
  key = trim(key, blanks);
  if (key.substr(0, key.find_first_of(blanks)) == export_word && key != export_word) {
    key = trim(key.substr(export_word.size()), blanks);
  }
  return key.find_first_of(blanks) == std::string_view::npos ? key : "";
}

/// Whether a shell would see a comment in the rest of this line, which follows the character `previous`.
bool has_comment(char previous, std::string_view rest) {
  const auto line = rest.substr(0, rest.find('\n'));
  return (line.starts_with('#') && previous != '=') || line.contains(" #") || line.contains("\t#");
}

std::string warning_about(const std::vector<std::ptrdiff_t>& lines) {
  if (lines.empty()) return {};
  return fmt::format(
      "the text after # in line {} is part of the value; give a comment its own line, or quote the value",
      fmt::join(lines, ", "));
}

}  // namespace

result<environment_text> parse_environment_text(std::string_view text) {
  if (text.contains('\0')) {
    return fail(errc::invalid_argument, "it contains NUL bytes, so it may be UTF-16: save it as UTF-8");
  }
  const auto whole = with_line_feeds(without_byte_order_mark(text));
  constexpr std::size_t named_lines_max = 10;
  std::vector<std::string> out;
  std::vector<std::ptrdiff_t> commented_lines;
  for (std::string_view rest = whole; !rest.empty();) {
    skip_blanks(rest);
    const auto line = rest.substr(0, rest.find('\n'));
    const auto equals = line.find('=');
    if (line.starts_with('#') || line.starts_with(';') || equals == std::string_view::npos) {
      rest.remove_prefix(std::min(line.size() + 1, rest.size()));
      continue;
    }
    rest.remove_prefix(equals + 1);
    std::string value;
    for (skip_blanks(rest); rest.starts_with('"') || rest.starts_with('\''); skip_blanks(rest)) {
      if (take_quoted(rest, value)) continue;
      return fail(errc::invalid_argument, "the value in line {} has no closing quote",
                  1 + std::count(whole.data(), line.data(), '\n'));
    }
    if (commented_lines.size() < named_lines_max && has_comment(whole[whole.size() - rest.size() - 1], rest)) {
      commented_lines.push_back(1 + std::count(whole.data(), rest.data(), '\n'));
    }
    take_unquoted(rest, value);
    if (const auto name = name_in(line.substr(0, equals)); !name.empty()) {
      out.push_back(fmt::format("{}={}", name, value));
    }
  }
  return environment_text{std::move(out), warning_about(commented_lines)};
}

}  // namespace muster::grid::node
