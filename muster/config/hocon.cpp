#include "muster/config/hocon.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "muster/base/duration_text.hpp"
#include "muster/base/trim.hpp"
#include "muster/base/utf8.hpp"
#include "muster/config/hocon_string.hpp"
#include "muster/config/text_cursor.hpp"

namespace muster::config {
namespace {

bool is_letter_or_digit(char byte) noexcept {
  return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') || (byte >= '0' && byte <= '9');
}
bool is_name_byte(char byte) noexcept { return is_letter_or_digit(byte) || byte == '_' || byte == '-'; }
bool is_word_byte(char byte) noexcept { return is_name_byte(byte) || byte == '.' || byte == '/'; }
bool is_number(std::string_view word) noexcept {
  if (word.starts_with('-')) word.remove_prefix(1);
  return !word.empty() && word.front() >= '0' && word.front() <= '9' &&
         word.find_first_not_of("0123456789.") == std::string_view::npos;
}

/// Reads a HOCON text in one pass. On an error, `set` and the `read` functions return false; see `error_message`.
/// Values are stored under their full, dotted names. Objects are not stored: an object's name is only a prefix of its
/// members' names.
class hocon_reader {
 public:
  hocon_reader(std::string_view text, const hocon_bounds& bounds) : cursor_{text}, bounds_{bounds} {}

  bool read() {
    skip_blank_lines();
    if (cursor_.peek() == '[') {
      return refuse(cursor_.position(), "the configuration is a list; it must be an object, with or without braces");
    }
    if (cursor_.peek() != '{') return read_members(/*prefix=*/{}, /*depth=*/0, /*open_brace=*/std::nullopt);
    const text_position open_brace = cursor_.position();
    cursor_.skip();
    if (!read_members(/*prefix=*/{}, /*depth=*/0, open_brace)) return false;
    skip_blank_lines();
    return cursor_.at_end() || refuse(cursor_.position(), "there is text after the last '}'; remove it");
  }

  [[nodiscard]] property_map take_values() { return std::move(values_); }
  [[nodiscard]] const std::string& error_message() const noexcept { return error_message_; }
  [[nodiscard]] text_position error_position() const noexcept { return error_position_; }

 private:
  bool refuse(text_position position, std::string message) {
    error_position_ = position;
    error_message_ = std::move(message);
    return false;
  }

  // --- separators ---

  void skip_comment() {
    while (!cursor_.at_end() && cursor_.peek() != '\n') cursor_.skip();
  }
  /// Skips blanks and a comment, up to the end of the line.
  void skip_blanks() {
    while (cursor_.peek() == ' ' || cursor_.peek() == '\t' || cursor_.peek() == '\r') cursor_.skip();
    if (cursor_.peek() == '#' || cursor_.next_is("//")) skip_comment();
  }
  /// Skips any number of blank lines and comments. Returns true if it skipped a line feed.
  bool skip_blank_lines() {
    bool has_line_feed = false;
    for (skip_blanks(); cursor_.peek() == '\n'; skip_blanks()) {
      cursor_.skip();
      has_line_feed = true;
    }
    return has_line_feed;
  }

  /// Reads the separator after a member or element: a comma or a line end. The last member or element needs no
  /// separator before its `closing_bracket`.
  bool read_separator(char closing_bracket) {
    if (skip_blank_lines() || cursor_.at_end() || cursor_.peek() == closing_bracket) {
      if (cursor_.peek() == ',') cursor_.skip();
      return true;
    }
    if (cursor_.peek() == ',') {
      cursor_.skip();
      return true;
    }
    if (cursor_.peek() == '$') return refuse_substitution();
    if (cursor_.peek() == '}' || cursor_.peek() == ']') return refuse_character();
    return refuse(cursor_.position(),
                  fmt::format("a value is followed by {} on the same line; values are not joined: write "
                              "one string in quotes, or separate two values with a comma or a new line",
                              describe_next()));
  }

  // --- objects ---

  bool read_members(const std::string& prefix, std::size_t depth, std::optional<text_position> open_brace) {
    while (true) {
      skip_blank_lines();
      if (cursor_.at_end()) return !open_brace || refuse(*open_brace, "this '{' is not closed; add a '}'");
      if (cursor_.peek() == '}') {
        if (!open_brace) return refuse(cursor_.position(), "this '}' has no matching '{'");
        cursor_.skip();
        return true;
      }
      if (!read_member(prefix, depth) || !read_separator('}')) return false;
    }
  }

  bool read_member(const std::string& prefix, std::size_t depth) {
    if (is_at_include()) {
      return refuse(cursor_.position(),
                    "'include' is not supported; write everything into one file, or give the other values on the "
                    "command line");
    }
    std::string name = prefix;
    if (!read_name(name, depth)) return false;
    skip_blank_lines();
    if (cursor_.next_is("+=")) {
      return refuse(cursor_.position(), "'+=' is not supported; write the whole list after '='");
    }
    if (cursor_.peek() == '{') return read_value(name, depth);
    if (cursor_.peek() != '=' && cursor_.peek() != ':') {
      return refuse(cursor_.position(),
                    fmt::format("{} follows the name '{}'; expected '=', ':' or '{{'", describe_next(), name));
    }
    cursor_.skip();
    skip_blank_lines();
    return read_value(name, depth);
  }

  [[nodiscard]] bool is_at_include() const {
    if (!cursor_.next_is("include") || is_name_byte(cursor_.peek(7))) return false;
    std::string_view after = cursor_.rest().substr(7);
    while (after.starts_with(' ') || after.starts_with('\t')) after.remove_prefix(1);
    return after.starts_with('"') || after.starts_with("url(") || after.starts_with("file(") ||
           after.starts_with("classpath(") || after.starts_with("required(");
  }

  /// Reads a name, with or without dots, and appends it to `name`. Adds the number of its parts to `depth`.
  bool read_name(std::string& name, std::size_t& depth) {
    while (true) {
      if (++depth > bounds_.depth_max) {
        return refuse(
            cursor_.position(),
            fmt::format("more than {} objects are nested, counting each part of a dotted name; reduce the nesting",
                        bounds_.depth_max));
      }
      const text_position start = cursor_.position();
      std::string part;
      if (cursor_.peek() == '"') {
        if (!read_string(part)) return false;
        if (part.empty()) return refuse(start, "a name is empty; at least one character is needed");
      } else {
        while (is_name_byte(cursor_.peek())) {
          part.push_back(cursor_.peek());
          cursor_.skip();
        }
        if (part.empty()) return refuse_name();
      }
      if (!name.empty()) name.push_back('.');
      name += part;
      if (name.size() > bounds_.name_bytes_max) {
        return refuse(start, fmt::format("this name is longer than the limit of {} bytes, which includes the names of "
                                         "the enclosing objects",
                                         bounds_.name_bytes_max));
      }
      if (cursor_.peek() != '.') break;
      cursor_.skip();
    }
    skip_blanks();
    if (cursor_.peek() == '"' || is_name_byte(cursor_.peek()) || cursor_.peek() == '.') {
      return refuse(cursor_.position(),
                    "a name contains a space; put it in quotes, or write '=' or ':' after the name");
    }
    return true;
  }

  // --- values ---

  bool read_value(const std::string& name, std::size_t depth) {
    switch (cursor_.peek()) {
      case '{': {
        erase_conflicts(name, /*is_object=*/true);
        const text_position open_brace = cursor_.position();
        cursor_.skip();
        return read_members(name, depth, open_brace);
      }
      case '[': {
        std::string list;
        return read_list(list) && set(name, std::move(list));
      }
      case '"': {
        std::string text;
        return read_string(text) && set(name, std::move(text));
      }
      case ',':
      case '}':
      case '\0':  // `peek` returns 0 at the end of the text. `read_word` below refuses a real NUL byte.
        if (cursor_.peek() != '\0' || cursor_.at_end()) {
          return refuse(cursor_.position(),
                        fmt::format("the value of '{}' is missing; to leave it unset, write \"\" or null", name));
        }
        break;
      default: break;
    }
    std::string word;
    if (!read_word(word)) return false;
    return set(name, word == "null" ? std::string{} : std::move(word));
  }

  bool read_list(std::string& list) {
    const text_position open_bracket = cursor_.position();
    cursor_.skip();
    while (true) {
      skip_blank_lines();
      if (cursor_.at_end()) return refuse(open_bracket, "this '[' is not closed; add a ']'");
      if (cursor_.peek() == ']') {
        cursor_.skip();
        return true;
      }
      const text_position start = cursor_.position();
      if (cursor_.peek() == '{' || cursor_.peek() == '[') {
        return refuse(start, "a list may hold only strings, numbers and booleans, not objects or lists");
      }
      std::string element;
      if (!(cursor_.peek() == '"' ? read_string(element) : read_word(element))) return false;
      if (element.empty() || element.contains(',')) {
        return refuse(start, "a list element must not be empty or contain a comma");
      }
      if (!list.empty()) list += ", ";
      list += element;
      if (!read_separator(']')) return false;
    }
  }

  bool read_string(std::string& out) {
    auto status = read_hocon_string(cursor_, out);
    return status ? true : refuse(status.error().position, std::move(status.error().message));
  }

  /// Reads one word without quotes, or a duration of two words, such as `10 seconds`.
  bool read_word(std::string& out) {
    if (cursor_.peek() == '$') return refuse_substitution();
    out = next_word();
    if (out.empty()) return refuse_character();
    // A word may contain a '+' only as the sign of an exponent.
    if (cursor_.peek() == '+' && (out.ends_with('e') || out.ends_with('E')) &&
        is_number(std::string_view{out}.substr(0, out.size() - 1))) {
      cursor_.skip();
      out += '+' + next_word();
    }
    if (!is_number(out) || (cursor_.peek() != ' ' && cursor_.peek() != '\t')) return true;
    skip_blanks();
    const text_position start = cursor_.position();
    const std::string unit = next_word();
    if (unit.empty()) return true;
    if (!is_duration_unit(unit)) {
      return refuse(start, fmt::format("'{}' follows a number and is not a unit of time; use ns, us, ms, s, m, h, d or "
                                       "their long names; if you mean a string, put it in quotes",
                                       unit));
    }
    out += ' ' + unit;
    return true;
  }

  std::string next_word() {
    std::string word;
    while (is_word_byte(cursor_.peek()) && !cursor_.next_is("//")) {
      word.push_back(cursor_.peek());
      cursor_.skip();
    }
    return word;
  }

  // --- storing values ---

  /// Erases the stored values that a new definition of `name` replaces: `a = 1` erases `a.b`, and `a { ... }` erases
  /// the value `a`. An object keeps the members of an earlier object with the same name.
  void erase_conflicts(const std::string& name, bool is_object) {
    // Defining `a.b.c` turns `a` and `a.b` into objects, so they lose their values.
    for (std::size_t dot = name.find('.'); dot != std::string::npos; dot = name.find('.', dot + 1)) {
      values_.erase(name.substr(0, dot));
    }
    if (is_object) {
      values_.erase(name);
      return;
    }
    const std::string prefix = name + '.';
    auto member = values_.lower_bound(prefix);
    while (member != values_.end() && member->first.starts_with(prefix)) member = values_.erase(member);
  }

  bool set(const std::string& name, std::string value) {
    erase_conflicts(name, /*is_object=*/false);
    values_.insert_or_assign(name, std::move(value));
    if (values_.size() <= bounds_.values_max) return true;
    return refuse(cursor_.position(),
                  fmt::format("the configuration is too large: it has more than {} values", bounds_.values_max));
  }

  // --- errors ---

  [[nodiscard]] std::string describe_next() const {
    if (cursor_.at_end()) return "the end";
    if (cursor_.peek() == '\n') return "the end of the line";
    const std::size_t size = utf8_length(cursor_.rest());
    const auto first_byte = static_cast<unsigned char>(cursor_.peek());
    if (size == 1 && (first_byte < 0x20 || first_byte == 0x7f)) {
      return fmt::format("the character U+{:04X}", first_byte);
    }
    return fmt::format("'{}'", cursor_.rest().substr(0, size));
  }

  bool refuse_substitution() {
    return refuse(cursor_.position(),
                  "substitutions (${...}) are not supported; write the value itself, or put a string that contains '$' "
                  "in quotes");
  }
  bool refuse_character() {
    return refuse(cursor_.position(),
                  fmt::format("{} is not allowed here; a value without quotes is one word of letters, "
                              "digits and the characters '-_./', and any other value needs double quotes",
                              describe_next()));
  }
  bool refuse_name() {
    if (cursor_.peek() == '$') return refuse_substitution();
    if (cursor_.peek() == ',') {
      return refuse(cursor_.position(), "a comma has no value before it; write only one comma between two values");
    }
    return refuse(
        cursor_.position(),
        fmt::format("{} is not allowed here; a name has letters, digits, - and _, with dots between its parts, or is "
                    "in double quotes",
                    describe_next()));
  }

  text_cursor cursor_;
  const hocon_bounds& bounds_;
  property_map values_;
  std::string error_message_;
  text_position error_position_;
};

std::unexpected<error> fail_at(std::string_view source, text_position position, std::string_view message) {
  return fail(errc::invalid_argument, "{}, line {}, column {}: {}", source, position.line, position.column, message);
}

}  // namespace

result<property_map> read_hocon(std::string_view text, std::string_view source, const hocon_bounds& bounds) {
  if (text.size() > bounds.text_bytes_max) {
    return fail(errc::invalid_argument, "{} has {} bytes; a configuration may have at most {}", source, text.size(),
                bounds.text_bytes_max);
  }
  text = without_byte_order_mark(text);
  std::string with_line_feeds;
  if (!trim_back(text, "\r\n").contains('\n')) {  // without LFs, treat each CR as a line break
    std::ranges::replace_copy(text, std::back_inserter(with_line_feeds), '\r', '\n');
    text = with_line_feeds;
  }
  if (const std::size_t valid_bytes = utf8_prefix_length(text); valid_bytes < text.size()) {
    text_cursor cursor{text};
    cursor.skip(valid_bytes);
    return fail_at(source, cursor.position(), "this is not UTF-8; save the configuration as UTF-8");
  }
  hocon_reader reader{text, bounds};
  if (!reader.read()) return fail_at(source, reader.error_position(), reader.error_message());
  return reader.take_values();
}

}  // namespace muster::config
