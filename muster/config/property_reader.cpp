#include "muster/config/property_reader.hpp"

#include <charconv>

#include <fmt/format.h>

#include "muster/base/duration_text.hpp"
#include "muster/base/utf8.hpp"

namespace muster::config {

void property_reader::text(std::string_view short_name, std::string& setting) {
  if (const auto* value = find(short_name)) setting = *value;
}

void property_reader::time(std::string_view short_name, duration& setting, duration minimum,
                           std::chrono::hours maximum) {
  time(short_name, setting, minimum, maximum,
       fmt::format("a duration from {} to {}h, such as 500ms or 3s", to_duration_text(minimum), maximum.count()));
}

void property_reader::time(std::string_view short_name, duration& setting, duration minimum, duration maximum,
                           std::string_view range_text) {
  const auto* value = find(short_name);
  if (value == nullptr) return;
  const auto parsed = parse_duration(*value);
  if (parsed && *parsed >= minimum && *parsed <= maximum) {
    setting = *parsed;
  } else {
    reject(short_name, *value, range_text);
  }
}

void property_reader::flag(std::string_view short_name, bool& setting) {
  const auto* value = find(short_name);
  if (value == nullptr) return;
  if (*value == "true" || *value == "yes" || *value == "on" || *value == "1") {
    setting = true;
  } else if (*value == "false" || *value == "no" || *value == "off" || *value == "0") {
    setting = false;
  } else {
    reject(short_name, *value, "true or false");
  }
}

void property_reader::flag(std::string_view short_name, std::optional<bool>& setting) {
  if (find(short_name) != nullptr) flag(short_name, setting.emplace());
}

void property_reader::number(std::string_view short_name, std::size_t& setting, std::size_t minimum,
                             std::size_t maximum, std::string_view range_text) {
  const auto* value = find(short_name);
  if (value == nullptr) return;
  std::size_t parsed = 0;
  const auto* const end = value->data() + value->size();
  const auto [parsed_end, parse_error] = std::from_chars(value->data(), end, parsed);
  if (parse_error == std::errc{} && parsed_end == end && parsed >= minimum && parsed <= maximum) {
    setting = parsed;
  } else {
    reject(short_name, *value, range_text);
  }
}

void property_reader::refuse_unknown(std::string_view name_list) {
  for (auto entry = properties_.lower_bound(prefix_); entry != properties_.end() && entry->first.starts_with(prefix_);
       ++entry) {
    const auto short_name = std::string_view{entry->first}.substr(prefix_.size());
    if (entry->second.empty() || known_names_.contains(short_name)) continue;
    if (skipped_ && short_name.starts_with(*skipped_)) continue;
    reject(short_name, entry->second,
           fmt::format("a known property name; the names after '{}' are {}", prefix_, name_list));
  }
}

const std::string* property_reader::find(std::string_view short_name) {
  known_names_.emplace(short_name);
  const auto found = properties_.find(fmt::format("{}{}", prefix_, short_name));
  // As in Ice, a property with an empty value counts as not set.
  return found == properties_.end() || found->second.empty() ? nullptr : &found->second;
}

void property_reader::reject(std::string_view short_name, std::string_view value, std::string_view expected) {
  if (!outcome_) return;
  constexpr std::size_t shown_bytes_max = 100;
  const bool is_long = value.size() > shown_bytes_max;
  if (is_long) value = value.substr(0, utf8_prefix_length(value.substr(0, shown_bytes_max)));
  outcome_ = fail(errc::invalid_argument, "{}{} is '{}{}'; expected {}", prefix_, short_name, value,
                  is_long ? "..." : "", expected);
}

}  // namespace muster::config
