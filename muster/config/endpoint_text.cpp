#include "muster/config/endpoint_text.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <span>
#include <utility>

#include <fmt/ranges.h>

#include "muster/config/number_text.hpp"

namespace muster::config {
namespace {

/// A word of an endpoint or proxy. A quoted "-h" is a value and not an option, so the word records whether it was
/// quoted.
struct word {
  std::string text;
  bool is_quoted{};
};

/// Splits a text into words at blanks. Text in '…' or "…" is one word; in it, a backslash escapes the quote.
class word_reader {
 public:
  explicit word_reader(std::string_view input) : input_{input} {}

  /// Reads words up to the end of the text, or up to the first unquoted character that is one of `delimiters`.
  [[nodiscard]] result<std::vector<word>> read_until(std::string_view delimiters) {
    std::vector<word> words;
    for (;;) {
      skip_blanks();
      if (at_end() || delimiters.contains(input_[offset_])) return words;
      auto next = read_word(delimiters);
      if (!next) return fail(next.error());
      words.push_back(std::move(*next));
    }
  }

  [[nodiscard]] bool at_end() const { return offset_ >= input_.size(); }
  [[nodiscard]] char take() { return input_[offset_++]; }
  [[nodiscard]] std::string_view rest() const { return input_.substr(offset_); }

 private:
  static bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }

  void skip_blanks() {
    while (!at_end() && is_blank(input_[offset_])) ++offset_;
  }

  result<word> read_word(std::string_view delimiters) {
    word out;
    if (const char quote = input_[offset_]; quote == '"' || quote == '\'') {
      out.is_quoted = true;
      for (++offset_; !at_end() && input_[offset_] != quote; ++offset_) {
        if (input_[offset_] == '\\' && offset_ + 1 < input_.size() && input_[offset_ + 1] == quote) ++offset_;
        out.text += input_[offset_];
      }
      if (at_end()) return fail(errc::invalid_argument, "the quote {} is not closed", quote);
      ++offset_;
      return out;
    }
    while (!at_end() && !is_blank(input_[offset_]) && !delimiters.contains(input_[offset_])) {
      out.text += input_[offset_++];
    }
    return out;
  }

  std::string_view input_;
  std::size_t offset_{0};
};

/// Joins two or more words as in a sentence: `tcp, ssl or ws`.
std::string join_with_or(std::span<const std::string_view> words) {
  return fmt::format("{} or {}", fmt::join(words.first(words.size() - 1), ", "), words.back());
}

result<void> check_transport(std::string_view name, std::span<const std::string_view> allowed) {
  if (std::ranges::contains(allowed, name)) return {};
  const bool is_transport = std::ranges::contains(all_transports, name);
  return fail(errc::invalid_argument, "{} {}; use {}", name.empty() ? "''" : name,
              is_transport ? "cannot be used here" : "is not a transport", join_with_or(allowed));
}

result<void> check_timeout(std::string_view value) {
  if (value == "infinite") return {};
  const auto number = parse_integer(value);
  if (!number || *number < 1) {
    return fail(errc::invalid_argument, "-t {}: the timeout must be a number of milliseconds above 0, or 'infinite'",
                value);
  }
  return {};
}

/// Applies one option of an endpoint. `value` is null if the next word is an option, or if there is none.
result<void> apply_option(endpoint_text& out, std::string_view option, const std::string* value) {
  static constexpr std::string_view known_options =
      "-h -p -t -z -r -v -e -c -a -u --interface --ttl --sourceAddress --name";
  const auto require_value = [&]() -> result<void> {
    if (value == nullptr) return fail(errc::invalid_argument, "{} needs a value after it", option);
    return {};
  };
  if (option == "-z" || option == "-c") {
    if (value != nullptr) return fail(errc::invalid_argument, "{} takes no value, but {} follows it", option, *value);
    return {};
  }
  if (!(" " + std::string{known_options} + " ").contains(" " + std::string{option} + " ")) {
    return fail(errc::invalid_argument, "{} is not an endpoint option; the options are {}", option, known_options);
  }
  if (auto status = require_value(); !status) return status;
  if (option == "-h") {
    out.host = *value;
  } else if (option == "-p") {
    const auto number = parse_integer(*value);
    if (!number || *number < 0 || *number > 65535) {
      return fail(errc::invalid_argument, "-p {}: the port must be from 0 (any free port) to 65535", *value);
    }
    out.port = std::to_string(*number);
  } else if (option == "-t") {
    return check_timeout(*value);
  } else if (option == "--ttl") {
    const auto number = parse_integer(*value);
    if (!number || *number < -1 || *number > 255) {
      return fail(errc::invalid_argument, "--ttl {}: it must be a number from -1 to 255", *value);
    }
  }
  return {};
}

result<endpoint_text> make_endpoint(std::span<const word> words, std::span<const std::string_view> transports) {
  if (words.empty()) {
    return fail(errc::invalid_argument,
                "an endpoint is empty; separate endpoints with a single ':', and put IPv6 addresses in quotes");
  }
  endpoint_text out{words.front().text, std::nullopt, {}};
  if (auto status = check_transport(out.transport, transports); !status) return fail(std::move(status).error());
  for (std::size_t i = 1; i < words.size(); ++i) {
    const word& option = words[i];
    if (option.is_quoted || option.text.empty() || option.text.front() != '-') {
      return fail(errc::invalid_argument, "expected an option such as -h or -p, but found '{}'", option.text);
    }
    const bool value_follows = i + 1 < words.size() && (words[i + 1].is_quoted || words[i + 1].text.front() != '-' ||
                                                        parse_integer(words[i + 1].text).has_value());
    if (auto status = apply_option(out, option.text, value_follows ? &words[i + 1].text : nullptr); !status) {
      return fail(status.error());
    }
    if (value_follows) ++i;
  }
  return out;
}

/// Refuses an IPv6 address without quotes, whose first colon looks like the end of the endpoint. For `tcp -h fe80::1`,
/// `words` are `tcp`, `-h` and `fe80`, and `rest` is `::1`.
result<void> check_ipv6_is_quoted(std::span<const word> words, std::string_view rest) {
  if (words.size() < 2 || words.back().is_quoted) return {};
  const bool has_first_group = !words.back().text.starts_with('-');  // as in fe80::1, but not in ::1
  const std::string& option = words[words.size() - (has_first_group ? 2 : 1)].text;
  if (option != "-h" && option != "--sourceAddress" && option != "--interface") return {};
  std::string address = has_first_group ? words.back().text : "";
  address += rest.substr(0, rest.find_first_of(" \t"));
  std::erase_if(address, [](char c) { return c == '[' || c == ']'; });
  // An IPv6 address has at least two colons. Apart from a `%zone` suffix, it has only hex digits, colons and dots.
  if (std::ranges::count(address, ':') < 2 ||
      address.find_first_not_of("0123456789abcdefABCDEF:.") != address.find('%'))
    return {};
  return fail(errc::invalid_argument, "':' separates endpoints, so put IPv6 addresses in quotes: {} \"{}\"", option,
              address);
}

result<std::vector<endpoint_text>> read_endpoints(word_reader& in, std::span<const std::string_view> transports) {
  std::vector<endpoint_text> out;
  for (;;) {
    auto words = in.read_until(":");
    if (!words) return fail(words.error());
    if (auto status = check_ipv6_is_quoted(*words, in.rest()); !status) return fail(status.error());
    auto endpoint = make_endpoint(*words, transports);
    if (!endpoint) return fail(endpoint.error());
    out.push_back(std::move(*endpoint));
    if (in.at_end()) return out;
    (void)in.take();  // skips the ':' between two endpoints
  }
}

/// Reads `category/name` with Ice's escapes for slash and backslash.
result<void> split_identity(std::string_view text, proxy_text& out) {
  std::string part;
  bool has_category = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size() && (text[i + 1] == '/' || text[i + 1] == '\\')) {
      part += text[++i];
    } else if (text[i] == '/') {
      if (has_category) {
        return fail(errc::invalid_argument,
                    "the identity {} has more than one '/'; write every '/' after the first as \\/", text);
      }
      has_category = true;
      out.category = std::move(part);
      part.clear();
    } else {
      part += text[i];
    }
  }
  out.name = std::move(part);
  if (out.name.empty()) return fail(errc::invalid_argument, "the identity has no name; write name or category/name");
  return {};
}

result<void> check_proxy_options(std::span<const word> words) {
  static constexpr std::string_view value_options = "-f -e -p";
  static constexpr std::string_view flag_options = "-t -o -O -d -D -s";
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& option = words[i].text;
    const bool is_option = !words[i].is_quoted && option.size() == 2 && option.front() == '-';
    if (is_option && flag_options.contains(option)) continue;
    if (is_option && value_options.contains(option)) {
      if (i + 1 == words.size()) return fail(errc::invalid_argument, "{} needs a value after it", option);
      ++i;
      continue;
    }
    return fail(errc::invalid_argument, "'{}' is not a proxy option; the options are {} {}", option, value_options,
                flag_options);
  }
  return {};
}

bool is_loopback_host(std::string_view host) {
  std::string lower{host};
  std::transform(lower.begin(), lower.end(), lower.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  // Accept the prefix "127." only in a numeric address, because a name such as 127.example.com can resolve to any
  // address.
  const bool is_numeric = lower.find_first_not_of("0123456789.") == std::string::npos;
  return lower == "localhost" || lower == "::1" || lower == "ip6-localhost" ||
         (is_numeric && lower.starts_with("127."));
}

}  // namespace

bool endpoint_text::is_loopback() const { return host && is_loopback_host(*host); }

result<std::vector<endpoint_text>> parse_endpoints(std::string_view text,
                                                   std::span<const std::string_view> transports) {
  word_reader in{text};
  return read_endpoints(in, transports);
}

result<proxy_text> parse_proxy(std::string_view text) {
  word_reader in{text};
  auto words = in.read_until(":@");
  if (!words) return fail(words.error());
  proxy_text out;
  if (words->empty()) return fail(errc::invalid_argument, "the proxy has no identity; write name or category/name");
  if (auto status = split_identity(words->front().text, out); !status) return fail(status.error());
  if (auto status = check_proxy_options(std::span{*words}.subspan(1)); !status) return fail(status.error());
  if (in.at_end()) return out;
  if (in.take() == ':') {
    auto endpoints = read_endpoints(in, all_transports);
    if (!endpoints) return fail(endpoints.error());
    out.endpoints = std::move(*endpoints);
    return out;
  }
  auto adapter = in.read_until(/*delimiters=*/"");
  if (!adapter) return fail(adapter.error());
  if (adapter->size() != 1 || adapter->front().text.empty()) {
    return fail(errc::invalid_argument,
                "the proxy must have exactly one adapter id after '@'; put the id in quotes if it contains spaces");
  }
  out.adapter_id = adapter->front().text;
  return out;
}

}  // namespace muster::config
