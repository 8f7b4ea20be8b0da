#include "muster/grid/front_end/consul/filter_syntax.hpp"

#include <re2/re2.h>
#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>
#include "muster/base/ascii.hpp"
#include "muster/base/trim.hpp"
#include "muster/base/utf8.hpp"
#include "muster/grid/front_end/consul/filter.hpp"

namespace muster::grid::front_end::consul {
namespace {

template <typename Number, typename... Base>
std::optional<Number> read_whole_number(std::string_view text, Base... base) {
  Number out{};
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), out, base...);
  return failure == std::errc{} && end == text.data() + text.size() ? std::optional{out} : std::nullopt;
}

filter_literal make_literal(std::string text) {
  filter_literal out{std::move(text)};
  const std::string_view word = out.text;
  if (!word.starts_with("0x")) {
    out.number = read_whole_number<long double>(word);
  } else if (const auto number = read_whole_number<std::uint64_t>(word.substr(2), 16)) {
    out.number = static_cast<long double>(*number);
  }
  if (out.number && !std::isfinite(*out.number)) out.number.reset();
  // Accept the same spellings of a boolean as Go's `strconv.ParseBool`.
  if (word == "1" || word == "t" || word == "T" || word == "true" || word == "True" || word == "TRUE") out.truth = true;
  if (word == "0" || word == "f" || word == "F" || word == "false" || word == "False" || word == "FALSE") {
    out.truth = false;
  }
  return out;
}

/// Appends `code` as UTF-8. Returns false if it is not a Unicode scalar value.
bool append_code_point(std::string& out, std::uint32_t code) {
  if (code > 0x10FFFF || (code >= 0xD800 && code <= 0xDFFF)) return false;
  const unsigned trailing = unsigned{code >= 0x80} + unsigned{code >= 0x800} + unsigned{code >= 0x10000};
  const unsigned lead = trailing == 0 ? 0 : 0xFF80U >> trailing;
  out += static_cast<char>(lead | code >> (6 * trailing));
  for (auto left = trailing; left > 0; --left) out += static_cast<char>(0x80U | (code >> (6 * (left - 1)) & 0x3FU));
  return true;
}

/// Consumes one Go escape sequence from `rest`, which begins after the backslash, and appends its value to `out`.
/// Returns false if the sequence is invalid.
bool take_escape(std::string_view& rest, std::string& out) {
  constexpr std::string_view letters = "abfnrtv\\\"";
  constexpr std::string_view meanings = "\a\b\f\n\r\t\v\\\"";
  if (rest.empty()) return false;
  const char letter = rest.front();
  if (const auto position = letters.find(letter); position != letters.npos) {
    out += meanings[position];
    rest.remove_prefix(1);
    return true;
  }
  const bool is_code_point = letter == 'u' || letter == 'U';
  const bool is_octal = !is_code_point && letter != 'x';
  const std::size_t length = letter == 'U' ? 9 : letter == 'u' ? 5 : 3;
  if (rest.size() < length) return false;
  const auto code = is_octal ? read_whole_number<std::uint32_t>(rest.substr(0, length), 8)
                             : read_whole_number<std::uint32_t>(rest.substr(1, length - 1), 16);
  if (!code) return false;
  rest.remove_prefix(length);
  if (is_code_point) return append_code_point(out, *code);
  out += static_cast<char>(*code);
  return *code <= 0xFF;
}

/// Splits a JSON pointer (RFC 6901). Returns an empty path if `text` is not a pointer.
std::vector<std::string> path_of_pointer(std::string_view text) {
  std::vector<std::string> path;
  if (!text.starts_with('/')) return path;
  while (!text.empty()) {
    const bool is_escape = text.starts_with("~0") || text.starts_with("~1");
    if (is_escape) {
      path.back() += text[1] == '0' ? '~' : '/';
    } else if (text.front() == '/') {
      path.emplace_back();
    } else {
      path.back() += text.front();
    }
    text.remove_prefix(is_escape ? 2 : 1);
  }
  return path;
}

/// Reads an expression by recursive descent. Each instance parses one text.
class filter_parser {
 public:
  explicit filter_parser(std::string_view text) : size_{text.size()}, rest_{text} {}

  result<filter_expression> read_all() {
    auto out = read_chain(kind::any_of, /*depth=*/0);
    skip_spaces();
    if (out && !rest_.empty()) return expected("'and', 'or' or the end");
    return out;
  }

 private:
  using kind = filter_expression::kind;
  using operation = filter_test::operation;

  /// An operand, read both as a value and as a selector. For the first operand of a test, only the operator that
  /// follows decides which it is.
  struct operand {
    std::string text{};
    std::vector<std::string> path{};  ///< empty if it cannot be a selector
    std::size_t position{0};
  };

  /// Reads a sequence of operands that are joined by `or` (for `any_of`) or by `and` (for `all_of`).
  result<filter_expression> read_chain(kind form, std::size_t depth) {
    filter_expression out{form};
    do {
      auto next = form == kind::any_of ? read_chain(kind::all_of, depth) : read_term(depth);
      if (!next) return next;
      out.operands.push_back(*std::move(next));
    } while (take_word(form == kind::any_of ? "or" : "and"));
    if (out.operands.size() == 1) return std::move(out.operands.front());
    return out;
  }

  result<filter_expression> read_term(std::size_t depth) {
    if (depth > filter::nesting_max) {
      return fail(errc::invalid_argument, "the filter nests more than {} levels deep", filter::nesting_max);
    }
    if (take_word("not")) {
      auto inner = read_term(depth + 1);
      if (!inner) return inner;
      filter_expression out{kind::none_of};
      out.operands.push_back(*std::move(inner));
      return out;
    }
    if (take("(")) {
      auto inner = read_chain(kind::any_of, depth + 1);
      if (inner && !take(")")) return expected("'and', 'or' or ')'");
      return inner;
    }
    if (const auto before = rest_; take_word("any") || take_word("all")) {
      // `any` or `all` begins a loop only if a selector and `as` follow. Otherwise backtrack, because the word is a
      // plain value, as in `all in Tags`.
      auto selector = read_operand("a selector");
      if (selector && take_word("as")) {
        return read_loop(trim(before, " \t\r\n").starts_with("any") ? kind::for_any : kind::for_all, *selector, depth);
      }
      rest_ = before;
    }
    auto test = read_test();
    if (!test) return fail(test.error());
    return filter_expression{.form = kind::test, .test = *std::move(test)};
  }

  /// Reads the rest of an `any` or `all` loop after `as`: the variables, and the body in braces.
  result<filter_expression> read_loop(kind form, const operand& selector, std::size_t depth) {
    if (selector.path.empty()) return expected("a selector", selector.position);
    // A nested loop must run over a part of the outer element. Otherwise the time would grow exponentially with depth.
    if (!element_name_.empty() && selector.path.front() != element_name_) {
      return expected(fmt::format("a selector that begins with '{}'", element_name_), selector.position);
    }
    filter_expression out{.form = form, .test = {.path = selector.path}};
    do {
      skip_spaces();
      if (next_word().empty()) return expected("a name for the loop variable");
      out.names.push_back(read_word());
    } while (out.names.size() == 1 && take(","));
    if (!take("{")) return expected("'{'");
    const auto outer_name = std::exchange(element_name_, out.names.back());
    auto inner = read_chain(kind::any_of, depth + 1);
    element_name_ = outer_name;
    if (!inner) return inner;
    if (!take("}")) return expected("'and', 'or' or '}'");
    out.operands.push_back(*std::move(inner));
    return out;
  }

  result<filter_test> read_test() {
    auto left = read_operand("a selector or a value");
    if (!left) return fail(left.error());
    if (take("==")) return finish_test({.asks = operation::equals}, *std::move(left), read_operand("a value"));
    if (take("!=")) {
      return finish_test({.asks = operation::equals, .is_negated = true}, *std::move(left), read_operand("a value"));
    }
    const bool has_is = take_word("is");
    filter_test test{.is_negated = take_word("not")};
    if (has_is) {
      test.asks = take_word("nil") ? operation::is_nil : operation::is_empty;
      if (test.asks == operation::is_empty && !take_word("empty")) return expected("'empty' or 'nil'");
      return finish_test(std::move(test), *std::move(left), operand{});
    }
    test.asks = operation::contains;
    if (take_word("in")) {
      auto selector = read_operand("a selector");
      if (!selector) return fail(selector.error());
      return finish_test(std::move(test), *std::move(selector), std::move(left));
    }
    if (take_word("matches")) {
      test.asks = operation::matches;
    } else if (!take_word("contains")) {
      return expected(test.is_negated ? "'in', 'contains' or 'matches'"
                                      : "'==', '!=', 'is', 'not', 'in', 'contains' or 'matches'");
    }
    return finish_test(std::move(test), *std::move(left), read_operand("a value"));
  }

  result<filter_test> finish_test(filter_test test, operand selector, result<operand> value) {
    if (selector.path.empty()) return expected("a selector", selector.position);
    if (!value) return fail(value.error());
    test.path = std::move(selector.path);
    test.value = make_literal(std::move(value->text));
    if (test.asks != operation::matches) return test;
    if (++pattern_count_ > filter::patterns_max) {
      return fail(errc::invalid_argument, "the filter uses 'matches' more than {} times", filter::patterns_max);
    }
    // The memory limit for one compiled regular expression. It is small, because each blocking query keeps its own.
    constexpr std::int64_t pattern_bytes_max = std::int64_t{256} << 10U;
    re2::RE2::Options options{re2::RE2::Quiet};
    options.set_max_mem(pattern_bytes_max);
    options.set_never_capture(true);
    test.pattern = std::make_shared<const re2::RE2>(test.value.text, options);
    if (test.pattern->ok()) return test;
    return fail(errc::invalid_argument, "the filter's regular expression at position {} cannot be used ({})",
                value->position, escape_invalid_utf8(test.pattern->error()));
  }

  result<operand> read_operand(std::string_view wanted) {
    skip_spaces();
    operand out{.position = position()};
    if (rest_.starts_with('"') || rest_.starts_with('`')) {
      auto text = read_string();
      if (!text) return fail(text.error());
      return operand{*text, path_of_pointer(*text), out.position};
    }
    if (next_word().empty()) return expected(wanted);
    out.path.push_back(read_word());
    while (rest_.starts_with('.') || rest_.starts_with('[')) {
      auto step = read_step();
      if (!step) return fail(step.error());
      out.path.push_back(*std::move(step));
    }
    out.text = fmt::format("{}", fmt::join(out.path, "."));
    return out;
  }

  /// Reads `.key` or `["key"]`.
  result<std::string> read_step() {
    if (take(".")) {
      if (next_word().empty()) return expected("the name of a field");
      return read_word();
    }
    take("[");
    skip_spaces();
    auto key = read_string();
    if (key && !take("]")) return expected("']'");
    return key;
  }

  result<std::string> read_string() {
    if (!rest_.starts_with('"') && !rest_.starts_with('`')) return expected("a string in quotes");
    const char quote = rest_.front();
    rest_.remove_prefix(1);
    std::string out;
    while (!rest_.empty()) {
      const auto start = position();
      const char next = rest_.front();
      rest_.remove_prefix(1);
      if (next == quote) return out;
      if (next != '\\' || quote == '`') {
        out += next;
      } else if (!take_escape(rest_, out)) {
        return expected(R"(an escape such as \\ or \n, or backticks around the string,)", start);
      }
    }
    return expected("a closing quote");
  }

  [[nodiscard]] std::string_view next_word() const {
    const auto is_in_word = [](char c) { return is_ascii_alphanumeric(c) || c == '_' || c == '-' || c == '/'; };
    return {rest_.begin(), std::ranges::find_if_not(rest_, is_in_word)};
  }
  std::string read_word() {
    std::string word{next_word()};
    rest_.remove_prefix(word.size());
    return word;
  }
  bool take_word(std::string_view word) {
    skip_spaces();
    return next_word() == word && take(word);
  }
  bool take(std::string_view symbol) {
    skip_spaces();
    if (!rest_.starts_with(symbol)) return false;
    rest_.remove_prefix(symbol.size());
    return true;
  }
  void skip_spaces() { rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size())); }

  /// The current byte position for error messages, counted from 1.
  [[nodiscard]] std::size_t position() const { return size_ - rest_.size() + 1; }
  [[nodiscard]] std::unexpected<error> expected(std::string_view wanted, std::optional<std::size_t> at = {}) const {
    return fail(errc::invalid_argument, "the filter needs {} at position {}", wanted, at.value_or(position()));
  }

  std::size_t size_;
  std::string_view rest_;
  std::size_t pattern_count_{0};
  std::string element_name_;  ///< the element variable of the innermost `any` or `all`
};

}  // namespace

result<filter_expression> parse_filter_expression(std::string_view text) {
  if (text.size() > filter::text_bytes_max) {
    return fail(errc::invalid_argument, "the filter is longer than {} bytes", filter::text_bytes_max);
  }
  if (text.empty()) return filter_expression{};
  return filter_parser{text}.read_all();
}

}  // namespace muster::grid::front_end::consul
