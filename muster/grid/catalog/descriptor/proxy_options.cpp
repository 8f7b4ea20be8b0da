#include "muster/grid/catalog/descriptor/proxy_options.hpp"

#include <charconv>
#include <optional>

#include "muster/base/trim.hpp"
#include "muster/grid/catalog/descriptor/values.hpp"

namespace muster::grid::catalog::descriptor {

namespace {

/// Splits a text into words. White space separates words. A word that begins with a quote ends at the closing quote.
/// Inside the quotes, a backslash escapes the quote character or another backslash.
class word_reader {
 public:
  explicit word_reader(std::string_view text) noexcept : rest_{text} {}

  /// Returns the next word, or nullopt at the end. Fails with `invalid_argument` if a quote is not closed.
  [[nodiscard]] result<std::optional<std::string>> next() {
    rest_ = trim_front(rest_, " \t\r\n");
    if (rest_.empty()) return std::nullopt;
    if (rest_.front() == '"' || rest_.front() == '\'') return read_quoted();
    const auto end = rest_.find_first_of(" \t\r\n");
    const auto word = rest_.substr(0, end);
    rest_.remove_prefix(word.size());
    return std::string{word};
  }

 private:
  [[nodiscard]] result<std::optional<std::string>> read_quoted() {
    const char quote = rest_.front();
    std::string word;
    for (std::size_t i = 1; i < rest_.size(); ++i) {
      if (rest_[i] == '\\' && i + 1 < rest_.size() && (rest_[i + 1] == quote || rest_[i + 1] == '\\')) {
        word += rest_[++i];
      } else if (rest_[i] == quote) {
        rest_.remove_prefix(i + 1);
        return word;
      } else {
        word += rest_[i];
      }
    }
    return fail(errc::invalid_argument, "the quote {} is not closed", quote_value(rest_));
  }

  std::string_view rest_;
};

[[nodiscard]] std::optional<version> parse_version(std::string_view text) {
  version parsed;
  const char* const end = text.data() + text.size();
  const auto major = std::from_chars(text.data(), end, parsed.major);
  if (major.ec != std::errc{} || major.ptr == end || *major.ptr != '.') return std::nullopt;
  const auto minor = std::from_chars(major.ptr + 1, end, parsed.minor);
  if (minor.ec != std::errc{} || minor.ptr != end) return std::nullopt;
  return parsed;
}

/// Applies `word` if it is an option that takes no value. Otherwise returns false.
[[nodiscard]] bool set_flag(proxy_options& options, std::string_view word) {
  if (word == "-t") {
    options.mode = proxy_mode::twoway;
  } else if (word == "-o") {
    options.mode = proxy_mode::oneway;
  } else if (word == "-O") {
    options.mode = proxy_mode::batch_oneway;
  } else if (word == "-d") {
    options.mode = proxy_mode::datagram;
  } else if (word == "-D") {
    options.mode = proxy_mode::batch_datagram;
  } else if (word == "-s") {
    options.secure = true;
  } else {
    return false;
  }
  return true;
}

/// Applies `word` if it is an option that takes a value, and `value` is valid. Otherwise returns false.
[[nodiscard]] bool set_value(proxy_options& options, std::string_view word, const std::string& value) {
  if (word == "-f") {
    options.facet = value;
    return true;
  }
  const auto parsed = parse_version(value);
  if (!parsed || parsed->major != 1) return false;
  if (word == "-e") {
    options.encoding = *parsed;
  } else if (word == "-p") {
    options.protocol = *parsed;
  } else {
    return false;
  }
  return true;
}

}  // namespace

result<proxy_options> parse_proxy_options(std::string_view text) {
  proxy_options options;
  word_reader words{text};
  const auto refuse = [&](const error& cause) {
    return fail(errc::invalid_argument, "invalid proxy options {}: {}", quote_value(text), cause.message);
  };
  for (;;) {
    const auto word = words.next();
    if (!word) return refuse(word.error());
    if (!word->has_value()) return options;
    if (set_flag(options, **word)) continue;
    const auto value = words.next();
    if (!value) return refuse(value.error());
    if (!value->has_value() || !set_value(options, **word, **value)) {
      return fail(errc::invalid_argument,
                  "invalid proxy options {} at {}: the options are -t, -o, -O, -d, -D, -s, -f FACET, -e 1.x and -p 1.x",
                  quote_value(text), quote_value(**word));
    }
  }
}

}  // namespace muster::grid::catalog::descriptor
