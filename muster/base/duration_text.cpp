#include "muster/base/duration_text.hpp"

#include <array>
#include <cstdint>

#include <fmt/format.h>

namespace muster {
namespace {

struct unit {
  std::string_view short_name;
  std::array<std::string_view, 4> long_names;  ///< unused slots are empty
  std::int64_t nanoseconds;
};

// The units of time, named as in the section "duration format" of the HOCON specification.
constexpr auto units = std::to_array<unit>({
    {"d", {"day", "days"}, 86'400'000'000'000},
    {"h", {"hour", "hours"}, 3'600'000'000'000},
    {"m", {"minute", "minutes"}, 60'000'000'000},
    {"s", {"second", "seconds"}, 1'000'000'000},
    {"ms", {"milli", "millis", "millisecond", "milliseconds"}, 1'000'000},
    {"us", {"micro", "micros", "microsecond", "microseconds"}, 1'000},
    {"ns", {"nano", "nanos", "nanosecond", "nanoseconds"}, 1},
});

const unit* find_unit(std::string_view word) noexcept {
  if (word.empty()) return nullptr;
  for (const auto& candidate : units) {
    if (word == candidate.short_name) return &candidate;
    for (const auto name : candidate.long_names) {
      if (word == name) return &candidate;
    }
  }
  return nullptr;
}

bool is_digit(char character) noexcept { return character >= '0' && character <= '9'; }

}  // namespace

bool is_duration_unit(std::string_view word) noexcept { return find_unit(word) != nullptr; }

std::optional<duration> parse_duration(std::string_view text) {
  std::size_t position = 0;
  while (position < text.size() && is_digit(text[position])) ++position;
  const std::string_view integer_part = text.substr(0, position);
  std::string_view fraction;
  if (position < text.size() && text[position] == '.') {
    const std::size_t begin = ++position;
    while (position < text.size() && is_digit(text[position])) ++position;
    fraction = text.substr(begin, position - begin);
    if (fraction.empty()) return std::nullopt;
  }
  if (integer_part.empty()) return std::nullopt;
  std::string_view unit_name = text.substr(position);
  while (unit_name.starts_with(' ') || unit_name.starts_with('\t')) unit_name.remove_prefix(1);
  // "250" means 250 ms, but "250 " with a trailing blank is malformed.
  const unit* found_unit = find_unit(text.substr(position).empty() ? "ms" : unit_name);
  if (found_unit == nullptr) return std::nullopt;

  std::int64_t sum = 0;
  for (const char digit : integer_part) {
    if (__builtin_mul_overflow(sum, 10, &sum) || __builtin_add_overflow(sum, digit - '0', &sum)) return std::nullopt;
  }
  if (__builtin_mul_overflow(sum, found_unit->nanoseconds, &sum)) return std::nullopt;
  // Fractions of a nanosecond are truncated.
  std::int64_t digit_nanoseconds = found_unit->nanoseconds;
  for (const char digit : fraction) {
    digit_nanoseconds /= 10;
    if (__builtin_add_overflow(sum, digit_nanoseconds * (digit - '0'), &sum)) return std::nullopt;
  }
  return duration{sum};
}

std::string to_duration_text(duration value) {
  for (const auto& candidate : units) {
    if (value.count() != 0 && value.count() % candidate.nanoseconds == 0) {
      return fmt::format("{}{}", value.count() / candidate.nanoseconds, candidate.short_name);
    }
  }
  return "0s";
}

}  // namespace muster
