#include "muster/config/hocon.hpp"

#include <optional>
#include <string>
#include <utility>

#include "muster/base/duration_text.hpp"
#include "muster/base/utf8.hpp"
#include "muster/config/hocon_string.hpp"
#include "muster/config/text_cursor.hpp"

namespace muster::config {
namespace {

constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";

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

/// Reads the text in one pass. Functions that return a bool return false after an error, which `refusal` describes.
/// Values are stored under their full, dotted names. Objects are not stored: an object's name is only a prefix of its
/// members' names.
class hocon_reader {
 public:
  hocon_reader(std::string_view text, const hocon_bounds& bounds) : at_{text}, bounds_{bounds} {}

  bool read() {
    if (at_.next_is(byte_order_mark)) at_.skip(byte_order_mark.size());
    skip_blank_lines();
    if (at_.peek() == '[') {
      return refuse(at_.position(), "the configuration is a list; it must be an object, with or without braces");
    }
    if (at_.peek() != '{') return read_members({}, 0, std::nullopt);
    const text_position opened = at_.position();
    at_.skip();
    if (!read_members({}, 0, opened)) return false;
    skip_blank_lines();
    return at_.at_end() || refuse(at_.position(), "there is text after the last '}'; remove it");
  }

  [[nodiscard]] property_map take() { return std::move(values_); }
  [[nodiscard]] const std::string& refusal() const noexcept { return refusal_; }
  [[nodiscard]] text_position refused_at() const noexcept { return refused_at_; }

 private:
  bool refuse(text_position where, std::string sentence) {
    refused_at_ = where;
    refusal_ = std::move(sentence);
    return false;
  }

  // --- separators ---

  void skip_comment() {
    while (!at_.at_end() && at_.peek() != '\n') at_.skip();
  }
  /// Skips blanks and a comment, up to the end of the line.
  void skip_blanks() {
    while (at_.peek() == ' ' || at_.peek() == '\t' || at_.peek() == '\r') at_.skip();
    if (at_.peek() == '#' || at_.next_is("//")) skip_comment();
  }
  /// Skips any number of blank lines and comments. Returns true if it skipped a line feed.
  bool skip_blank_lines() {
    bool has_ended = false;
    for (skip_blanks(); at_.peek() == '\n'; skip_blanks()) {
      at_.skip();
      has_ended = true;
    }
    return has_ended;
  }

  /// Reads the separator after a member or element: a comma, the end of the line, or the closing bracket.
  bool read_separator(char closing) {
    if (skip_blank_lines() || at_.at_end() || at_.peek() == closing) {
      if (at_.peek() == ',') at_.skip();
      return true;
    }
    if (at_.peek() == ',') {
      at_.skip();
      return true;
    }
    if (at_.peek() == '$') return refuse_substitution();
    if (at_.peek() == '}' || at_.peek() == ']') return refuse_character();
    return refuse(at_.position(),
                  fmt::format("a value is followed by {} on the same line; values are not joined: write "
                              "one string in quotes, or separate two values with a comma or a new line",
                              shown_next()));
  }

  // --- objects ---

  bool read_members(const std::string& prefix, std::size_t depth, std::optional<text_position> opened) {
    while (true) {
      skip_blank_lines();
      if (at_.at_end()) return !opened || refuse(*opened, "this '{' is not closed; add a '}'");
      if (at_.peek() == '}') {
        if (!opened) return refuse(at_.position(), "this '}' has no matching '{'");
        at_.skip();
        return true;
      }
      if (!read_member(prefix, depth) || !read_separator('}')) return false;
    }
  }

  bool read_member(const std::string& prefix, std::size_t depth) {
    if (is_include()) {
      return refuse(at_.position(),
                    "'include' is not supported; write everything into one file, or give the other values on the "
                    "command line");
    }
    std::string name = prefix;
    if (!read_name(name, depth)) return false;
    skip_blank_lines();
    if (at_.next_is("+=")) return refuse(at_.position(), "'+=' is not supported; write the whole list after '='");
    if (at_.peek() == '{') return read_value(name, depth);
    if (at_.peek() != '=' && at_.peek() != ':') {
      return refuse(at_.position(),
                    fmt::format("{} follows the name '{}'; expected '=', ':' or '{{'", shown_next(), name));
    }
    at_.skip();
    skip_blank_lines();
    return read_value(name, depth);
  }

  [[nodiscard]] bool is_include() const {
    if (!at_.next_is("include") || is_name_byte(at_.peek(7))) return false;
    std::string_view after = at_.rest().substr(7);
    while (after.starts_with(' ') || after.starts_with('\t')) after.remove_prefix(1);
    return after.starts_with('"') || after.starts_with("url(") || after.starts_with("file(") ||
           after.starts_with("classpath(") || after.starts_with("required(");
  }

  /// Reads a name, with or without dots, and appends it to `name`. Adds the number of its parts to `depth`.
  bool read_name(std::string& name, std::size_t& depth) {
    while (true) {
      if (++depth > bounds_.depth_max) {
        return refuse(
            at_.position(),
            fmt::format("more than {} objects or parts of a name are nested, which is the limit", bounds_.depth_max));
      }
      const text_position began = at_.position();
      std::string part;
      if (at_.peek() == '"') {
        if (!read_string(part)) return false;
        if (part.empty()) return refuse(began, "a name is empty; at least one character is needed");
      } else {
        while (is_name_byte(at_.peek())) {
          part.push_back(at_.peek());
          at_.skip();
        }
        if (part.empty()) return refuse_name();
      }
      if (!name.empty()) name.push_back('.');
      name += part;
      if (at_.peek() != '.') break;
      at_.skip();
    }
    skip_blanks();
    if (at_.peek() == '"' || is_name_byte(at_.peek()) || at_.peek() == '.') {
      return refuse(at_.position(), "a name contains a space; put it in quotes, or write '=' or ':' after the name");
    }
    return true;
  }

  // --- values ---

  bool read_value(const std::string& name, std::size_t depth) {
    switch (at_.peek()) {
      case '{': {
        make_room_for(name, /*is_object=*/true);
        const text_position opened = at_.position();
        at_.skip();
        return read_members(name, depth, opened);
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
      case '\0':
        if (at_.peek() != '\0' || at_.at_end()) {
          return refuse(at_.position(), fmt::format("the value of '{}' is missing; \"\" or null means no value", name));
        }
        break;
      default: break;
    }
    std::string word;
    if (!read_word(word)) return false;
    return set(name, word == "null" ? std::string{} : std::move(word));
  }

  bool read_list(std::string& list) {
    const text_position opened = at_.position();
    at_.skip();
    while (true) {
      skip_blank_lines();
      if (at_.at_end()) return refuse(opened, "this '[' is not closed; add a ']'");
      if (at_.peek() == ']') {
        at_.skip();
        return true;
      }
      const text_position began = at_.position();
      if (at_.peek() == '{' || at_.peek() == '[') {
        return refuse(began, "a list may hold only strings, numbers and booleans, not objects or lists");
      }
      std::string element;
      if (!(at_.peek() == '"' ? read_string(element) : read_word(element))) return false;
      if (element.empty() || element.find(',') != std::string::npos) {
        return refuse(began, "a list element must not be empty or contain a comma");
      }
      if (!list.empty()) list += ", ";
      list += element;
      if (!read_separator(']')) return false;
    }
  }

  bool read_string(std::string& into) {
    auto read = read_hocon_string(at_, into);
    return read ? true : refuse(read.error().position, std::move(read.error().message));
  }

  /// Reads one word without quotes, or a duration of two words, such as `10 seconds`.
  bool read_word(std::string& into) {
    if (at_.peek() == '$') return refuse_substitution();
    into = next_word();
    if (into.empty()) return refuse_character();
    // A word may contain a '+' only as the sign of an exponent.
    if (at_.peek() == '+' && (into.ends_with('e') || into.ends_with('E')) &&
        is_number(std::string_view{into}.substr(0, into.size() - 1))) {
      at_.skip();
      into += '+' + next_word();
    }
    if (!is_number(into) || (at_.peek() != ' ' && at_.peek() != '\t')) return true;
    skip_blanks();
    const text_position began = at_.position();
    const std::string unit = next_word();
    if (unit.empty()) return true;
    if (!is_duration_unit(unit)) {
      return refuse(began, fmt::format("'{}' follows a number and is not a unit of time; use ns, us, ms, s, m, h, d or "
                                       "their long names; if you mean a string, put it in quotes",
                                       unit));
    }
    into += ' ' + unit;
    return true;
  }

  std::string next_word() {
    std::string word;
    while (is_word_byte(at_.peek()) && !at_.next_is("//")) {
      word.push_back(at_.peek());
      at_.skip();
    }
    return word;
  }

  // --- storing values ---

  /// A value replaces an earlier object with the same name, and an object replaces an earlier value. If both are
  /// objects, they are merged.
  void make_room_for(const std::string& name, bool is_object) {
    for (std::size_t dot = name.find('.'); dot != std::string::npos; dot = name.find('.', dot + 1)) {
      values_.erase(name.substr(0, dot));
    }
    if (is_object) {
      values_.erase(name);
      return;
    }
    const std::string below = name + '.';
    auto member = values_.lower_bound(below);
    while (member != values_.end() && member->first.starts_with(below)) member = values_.erase(member);
  }

  bool set(const std::string& name, std::string value) {
    make_room_for(name, /*is_object=*/false);
    values_.insert_or_assign(name, std::move(value));
    if (values_.size() <= bounds_.values_max) return true;
    return refuse(at_.position(), fmt::format("there are more than {} values, which is the limit", bounds_.values_max));
  }

  // --- errors ---

  [[nodiscard]] std::string shown_next() const {
    if (at_.at_end()) return "the end";
    if (at_.peek() == '\n') return "the end of the line";
    const std::size_t size = utf8_length(at_.rest());
    const auto first = static_cast<unsigned char>(at_.peek());
    if (size == 1 && (first < 0x20 || first == 0x7f)) return fmt::format("the character U+{:04X}", first);
    return fmt::format("'{}'", at_.rest().substr(0, size));
  }

  bool refuse_substitution() {
    return refuse(at_.position(),
                  "substitutions (${...}) are not supported; write the value itself, or put a string that contains '$' "
                  "in quotes");
  }
  bool refuse_character() {
    return refuse(at_.position(),
                  fmt::format("{} is not allowed here; a value without quotes is one word of letters, "
                              "digits and the characters '-_./', and any other value needs double quotes",
                              shown_next()));
  }
  bool refuse_name() {
    if (at_.peek() == '$') return refuse_substitution();
    if (at_.peek() == ',') {
      return refuse(at_.position(), "a comma has no value before it; write only one comma between two values");
    }
    return refuse(
        at_.position(),
        fmt::format("{} is not allowed here; a name has letters, digits, - and _, with dots between its parts, or is "
                    "in double quotes",
                    shown_next()));
  }

  text_cursor at_;
  const hocon_bounds& bounds_;
  property_map values_;
  std::string refusal_;
  text_position refused_at_;
};

tl::unexpected<error> refused(std::string_view source, text_position where, std::string_view sentence) {
  return fail(errc::invalid_argument, "{}, line {}, column {}: {}", source, where.line, where.column, sentence);
}

}  // namespace

result<property_map> read_hocon(std::string_view text, std::string_view source, const hocon_bounds& bounds) {
  if (text.size() > bounds.text_bytes_max) {
    return fail(errc::invalid_argument, "{} has {} bytes; a configuration may have at most {}", source, text.size(),
                bounds.text_bytes_max);
  }
  if (const std::size_t good = utf8_prefix(text); good < text.size()) {
    text_cursor at{text};
    at.skip(good);
    return refused(source, at.position(), "this is not UTF-8; save the configuration as UTF-8");
  }
  hocon_reader reader{text, bounds};
  if (!reader.read()) return refused(source, reader.refused_at(), reader.refusal());
  return reader.take();
}

}  // namespace muster::config
