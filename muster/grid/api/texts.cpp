#include "muster/grid/api/texts.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>

#include <fmt/format.h>

#include "muster/base/duration_text.hpp"

namespace muster::api {
namespace {

/// Removes the text up to and including the separator, and returns what stood before that.
std::string_view take_until(std::string_view& text, char separator) {
  const auto head = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), head.size() + 1));
  return head;
}

}  // namespace

std::vector<std::string> parsed_target::values_of(std::string_view key) const {
  std::vector<std::string> out;
  for (auto [next, last] = parameters.equal_range(key); next != last; ++next) out.push_back(next->second);
  return out;
}

result<parsed_target> parse_target(std::string_view target) {
  if (target.size() > target_bytes_max) {
    return fail(errc::invalid_argument, "a path and its query may have at most {} bytes", target_bytes_max);
  }
  if (!target.starts_with('/') || !percent_decode(target)) {
    return fail(errc::invalid_argument, "a path must begin with /, and two hexadecimal digits must follow each %");
  }
  parsed_target parsed;
  for (auto path = take_until(target, '?').substr(1); !path.empty();) {
    parsed.segments.push_back(percent_decode(take_until(path, '/')).value());
  }
  std::string query{target};
  std::ranges::replace(query, '+', ' ');
  for (target = query; !target.empty();) {
    auto value = take_until(target, '&');
    const auto name = take_until(value, '=');
    parsed.parameters.emplace(percent_decode(name).value(), percent_decode(value).value());
  }
  return parsed;
}

std::string percent_encode(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool is_plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-';
    out += is_plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return out;
}

std::optional<std::string> percent_decode(std::string_view text) {
  std::string out;
  while (text.find('%') != std::string_view::npos) {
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

result<duration> parse_delay(std::string_view text) {
  const auto delay = parse_duration(text);
  const bool has_unit = text.find_first_not_of("0123456789. ") != std::string_view::npos;
  if (delay && *delay <= std::chrono::hours{24} && (has_unit || *delay == duration{})) return *delay;
  return fail(errc::invalid_argument, "the delay must be a time of up to 24h, such as 30s");
}

std::string to_time_text(std::int64_t time_ms) {
  const std::chrono::sys_time<std::chrono::milliseconds> time{std::chrono::milliseconds{time_ms}};
  const auto midnight = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date{midnight};
  const std::chrono::hh_mm_ss clock{time - midnight};
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), clock.hours().count(),
                     clock.minutes().count(), clock.seconds().count(), clock.subseconds().count());
}

}  // namespace muster::api
