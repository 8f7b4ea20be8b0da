#include "muster/grid/front_end/consul/hcl.hpp"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <charconv>
#include <climits>
#include <optional>
#include <string>
#include <utility>
#include <vector>
#include "muster/base/ascii.hpp"
#include "muster/base/trim.hpp"
#include "muster/base/utf8.hpp"

namespace muster::grid::front_end::consul {
namespace {

namespace json = boost::json;

std::optional<std::uint32_t> number_in(std::string_view digits, int base) {
  std::uint32_t out = 0;
  const auto [end, failure] = std::from_chars(digits.begin(), digits.end(), out, base);
  return failure == std::errc{} && end == digits.end() ? std::optional{out} : std::nullopt;
}

/// Reads a file by recursive descent. Each instance parses one text.
class hcl_parser {
 public:
  /// With `knows_braces`, the text from `${` to the matching `}` is literal, including quotes and backslashes.
  hcl_parser(std::string_view text, bool knows_braces) : text_{text}, rest_{text}, knows_braces_{knows_braces} {}

  /// Reads items up to and including the closing brace, or at depth 0 to the end of the text.
  result<json::value> read_items(std::size_t depth) {
    json::object out;
    while (depth == 0 ? !is_at_end() : !take("}")) {
      const auto key = read_key();
      auto value = key ? read_item_value(depth) : fail(key.error());
      if (!value) return value;
      if (!add(out, *key, *std::move(value))) {
        return expected("the same kind of value wherever a name is repeated: either plain values, or blocks and lists");
      }
      take(",");
    }
    return json::value(std::move(out));
  }

 private:
  static bool add(json::object& to, const std::string& key, json::value value) {
    auto* known = to.if_contains(key);
    if (known == nullptr) return to.emplace(key, std::move(value)).second;
    if (known->is_structured() != value.is_structured()) return false;
    if (!known->is_structured()) {
      *known = std::move(value);
      return true;
    }
    if (known->is_object()) {
      auto first = std::move(*known);
      known->emplace_array().push_back(std::move(first));
    }
    auto& list = known->get_array();
    if (value.is_object()) {
      list.push_back(std::move(value));
    } else {
      list.insert(list.end(), value.get_array().begin(), value.get_array().end());
    }
    return true;
  }

  /// Reads what follows a key: `= VALUE`, or a block with any labels.
  result<json::value> read_item_value(std::size_t depth) {
    if (depth >= hcl_nesting_max) return too_deep();
    if (take("=")) return read_value(depth);
    if (take("{")) return read_items(depth + 1);
    const auto label = read_key();
    if (!label) return expected("'=' or '{'");
    return read_item_value(depth + 1).transform([&](json::value inner) {
      json::object out;
      out.emplace(*label, std::move(inner));
      return json::value(std::move(out));
    });
  }

  result<json::value> read_value(std::size_t depth) {
    if (depth >= hcl_nesting_max) return too_deep();
    if (take("{")) return read_items(depth + 1);
    if (take("[")) return read_list(depth + 1);
    const auto as_value = [](const std::string& text) { return json::value(json::string_view{text}); };
    if (take("<<")) return read_here_document().transform(as_value);
    if (take("\"")) return read_string().transform(as_value);
    const auto word = read_word();
    if (const auto number = word.starts_with("0x") ? number_in(word.substr(2), 16) : std::nullopt) {
      return json::value(std::int64_t{*number});
    }
    json::error_code failure;
    auto plain = json::parse(word, failure);
    if (failure || plain.is_null()) return expected("a number, true, false, a list, a block or a text in quotes");
    return plain;
  }

  result<json::value> read_list(std::size_t depth) {
    json::array out;
    while (!take("]")) {
      auto value = read_value(depth);
      if (!value) return value;
      out.push_back(*std::move(value));
      if (!take(",") && !rest_.starts_with(']')) return expected("',' or ']'");
    }
    return json::value(std::move(out));
  }

  result<std::string> read_key() {
    if (take("\"")) return read_string();
    const auto word = read_word();
    if (word.empty()) return expected(rest_.empty() ? "a closing '}'" : "a name");
    return std::string{word};
  }

  /// Reads a quoted string, whose opening quote has already been consumed.
  result<std::string> read_string() {
    std::string out;
    for (std::size_t open_braces = 0; open_braces != 0 || !rest_.starts_with('"');) {
      if (rest_.empty() || (open_braces == 0 && rest_.starts_with('\n'))) return expected("a closing quote");
      if (open_braces == 0 && rest_.starts_with('\\')) {
        if (!read_escape(out)) return expected(R"(a valid escape after each backslash, such as \\ or \n)");
        continue;
      }
      const bool opens = rest_.starts_with('{') && (open_braces != 0 || (knows_braces_ && follows_dollar()));
      if (opens) ++open_braces;
      if (rest_.starts_with('}') && open_braces != 0) --open_braces;
      out += rest_.front();
      rest_.remove_prefix(1);
    }
    rest_.remove_prefix(1);
    if (utf8_prefix_length(out) != out.size()) return expected("UTF-8");
    return out;
  }

  [[nodiscard]] bool follows_dollar() const { return text_.substr(0, text_.size() - rest_.size()).ends_with('$'); }

  /// Reads one Go or JSON escape sequence into `out`. Returns false if it is invalid.
  bool read_escape(std::string& out) {
    constexpr std::string_view letters = R"(abfnrtv\"/)";
    constexpr std::string_view meanings = "\a\b\f\n\r\t\v\\\"/";
    if (rest_.size() > 1 && letters.contains(rest_[1])) {
      out += meanings[letters.find(rest_[1])];
      rest_.remove_prefix(2);
      return true;
    }
    auto code = read_code("\\x", /*digits=*/2, /*base=*/16);
    if (!code) code = read_code("\\", /*digits=*/3, /*base=*/8);
    if (code) out += static_cast<char>(*code);
    if (code) return *code <= UCHAR_MAX;
    code = read_code("\\u", /*digits=*/4, /*base=*/16);
    if (!code) code = read_code("\\U", /*digits=*/8, /*base=*/16);
    if (code >= 0xD800U && code < 0xDC00U) {
      const auto low = read_code("\\u", /*digits=*/4, /*base=*/16).value_or(0);
      if (low >= 0xDC00U && low < 0xE000U) code = 0x10000U + ((code.value() - 0xD800U) << 10U) + (low - 0xDC00U);
    }
    if (!code || *code > 0x10FFFFU || (*code >= 0xD800U && *code < 0xE000U)) return false;
    append_utf8(out, *code);
    return true;
  }

  /// Reads `lead` followed by `digits` digits. Consumes nothing if the text does not match.
  std::optional<std::uint32_t> read_code(std::string_view lead, std::size_t digits, int base) {
    if (!rest_.starts_with(lead) || rest_.size() < lead.size() + digits) return std::nullopt;
    const auto code = number_in(rest_.substr(lead.size(), digits), base);
    if (code) rest_.remove_prefix(lead.size() + digits);
    return code;
  }

  /// Reads a here document, whose `<<` has already been consumed. With `<<-`, the indentation of the closing word is
  /// removed from each line.
  result<std::string> read_here_document() {
    auto end_word = trim(read_line(), " \t\r");
    const bool is_indented = end_word.starts_with('-');
    if (is_indented) end_word.remove_prefix(1);
    std::vector<std::string_view> lines;
    do {
      if (rest_.empty() || end_word.empty()) return expected("the closing marker of the heredoc that '<<' begins");
      lines.push_back(trim_back(read_line(), "\r"));
    } while (trim(lines.back(), " \t") != end_word);
    const auto indentation = lines.back().substr(0, is_indented ? lines.back().find(end_word) : 0);
    lines.pop_back();
    std::string out;
    for (const auto line : lines)
      out.append(line.substr(line.starts_with(indentation) ? indentation.size() : 0)) += '\n';
    if (escape_invalid_utf8(out) != out) return expected("UTF-8");
    return out;
  }

  std::string_view read_line() {
    const auto line = rest_.substr(0, rest_.find('\n'));
    rest_.remove_prefix(std::min(line.size() + 1, rest_.size()));
    return line;
  }

  std::string_view read_word() {
    const auto is_in_word = [](char c) { return is_ascii_alphanumeric(c) || c == '_' || c == '-' || c == '.'; };
    const std::string_view word{rest_.begin(), std::ranges::find_if_not(rest_, is_in_word)};
    rest_.remove_prefix(word.size());
    return word;
  }

  bool take(std::string_view symbol) {
    if (is_at_end() || !rest_.starts_with(symbol)) return false;
    rest_.remove_prefix(symbol.size());
    return true;
  }

  /// Skips spaces and comments, and returns whether the text ends there.
  bool is_at_end() {
    for (;;) {
      rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
      if (rest_.starts_with('#') || rest_.starts_with("//")) {
        read_line();
      } else if (const auto end = rest_.starts_with("/*") ? rest_.find("*/", 2) : rest_.npos; end != rest_.npos) {
        rest_.remove_prefix(end + 2);
      } else {
        return rest_.empty();
      }
    }
  }

  [[nodiscard]] std::unexpected<error> expected(std::string_view wanted) const {
    return fail(errc::invalid_argument, "line {} is not HCL: it needs {}",
                1 + std::ranges::count(text_.substr(0, text_.size() - rest_.size()), '\n'), wanted);
  }
  [[nodiscard]] std::unexpected<error> too_deep() const {
    return expected(fmt::format("at most {} levels of nesting", hcl_nesting_max));
  }

  const std::string_view text_;
  std::string_view rest_;
  const bool knows_braces_;
};

}  // namespace

result<json::value> parse_hcl(std::string_view text) {
  auto parsed = hcl_parser{text, /*knows_braces=*/true}.read_items(/*depth=*/0);
  if (parsed) return parsed;
  // Retry with `${` as plain text. Consul rejects an unclosed `${`, but released versions of Muster accept it.
  auto plain = hcl_parser{text, /*knows_braces=*/false}.read_items(/*depth=*/0);
  return plain ? plain : parsed;
}

}  // namespace muster::grid::front_end::consul
