#include "muster/base/url.hpp"

#include <algorithm>
#include <charconv>

#include <fmt/core.h>

#include "muster/base/ascii.hpp"

namespace muster {
namespace {

/// Returns the text before the first separator, and removes that text and the separator from `text`.
std::string_view take_until(std::string_view& text, char separator) {
  const auto head = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), head.size() + 1));
  return head;
}

}  // namespace

std::optional<url_parts> split_url(std::string_view text) noexcept {
  const bool has_tls = text.starts_with("https://");
  if (!has_tls && !text.starts_with("http://")) return std::nullopt;
  text.remove_prefix(text.find("//") + 2);
  const auto authority = text.substr(0, text.find_first_of("/?#"));
  text.remove_prefix(authority.size());
  const auto target = text.substr(0, text.find('#'));
  return url_parts{has_tls, authority, target, text.substr(target.size())};
}

authority_parts split_authority(std::string_view text) noexcept {
  authority_parts out;
  if (const auto colon = text.rfind(':'); colon != std::string_view::npos && !text.ends_with(']')) {
    out.port = text.substr(colon + 1);
    text = text.substr(0, colon);
  }
  out.has_brackets = text.starts_with('[') && text.ends_with(']');
  out.host = out.has_brackets ? text.substr(1, text.size() - 2) : text;
  return out;
}

std::vector<std::string> parsed_target::values_of(std::string_view key) const {
  std::vector<std::string> out;
  for (auto [next, last] = parameters.equal_range(key); next != last; ++next) out.push_back(next->second);
  return out;
}

std::optional<parsed_target> decode_target(std::string_view target) {
  if (!target.starts_with('/') || !percent_decode(target)) return std::nullopt;
  // The `percent_decode` calls below cannot fail: the whole target was just validated, and no split falls inside an
  // escape.
  parsed_target parsed;
  for (auto path = take_until(target, '?').substr(1); !path.empty();) {
    parsed.segments.push_back(percent_decode(take_until(path, '/')).value_or(""));
  }
  std::string query{target};
  std::ranges::replace(query, '+', ' ');
  for (target = query; !target.empty();) {
    auto value = take_until(target, '&');
    const auto name = take_until(value, '=');
    parsed.parameters.emplace(percent_decode(name).value_or(""), percent_decode(value).value_or(""));
  }
  return parsed;
}

std::string percent_encode(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool is_plain = is_ascii_alphanumeric(c) || c == '-';
    out += is_plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return out;
}

std::optional<std::string> percent_decode(std::string_view text) {
  std::string out;
  while (text.contains('%')) {
    out += take_until(text, '%');
    unsigned char byte = 0;
    if (text.size() < 2 || std::from_chars(text.data(), text.data() + 2, byte, 16).ptr != text.data() + 2) {
      return std::nullopt;
    }
    out += static_cast<char>(byte);
    text.remove_prefix(2);
  }
  return out.append(text);
}

}  // namespace muster
