#include "muster/runtime/property_reader.hpp"

#include <charconv>

#include <fmt/format.h>

#include "muster/base/duration_text.hpp"

namespace muster::cluster {
namespace {

constexpr std::string_view prefix = "cluster.";
constexpr std::string_view receptionist_prefix = "cluster.receptionist.";

}  // namespace

void property_reader::text(std::string_view short_name, std::string& setting) {
  if (const auto* value = find(short_name)) setting = *value;
}

void property_reader::time(std::string_view short_name, duration& setting, duration minimum,
                           std::chrono::hours maximum) {
  const auto* value = find(short_name);
  if (value == nullptr) return;
  const auto parsed = parse_duration(*value);
  if (parsed && *parsed >= minimum && *parsed <= maximum) {
    setting = *parsed;
  } else {
    reject(fmt::format("{}{}", prefix, short_name), *value,
           fmt::format("a duration from {} to {}h, such as 500ms or 3s", to_duration_text(minimum), maximum.count()));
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
    reject(fmt::format("{}{}", prefix, short_name), *value, "true or false");
  }
}

void property_reader::flag(std::string_view short_name, std::optional<bool>& setting) {
  if (find(short_name) != nullptr) flag(short_name, setting.emplace());
}

void property_reader::bytes(std::string_view short_name, std::size_t& setting, std::size_t minimum, std::size_t maximum,
                            std::string_view range_text) {
  const auto* value = find(short_name);
  if (value == nullptr) return;
  std::size_t parsed = 0;
  const auto* const end = value->data() + value->size();
  const auto [parsed_end, parse_error] = std::from_chars(value->data(), end, parsed);
  if (parse_error == std::errc{} && parsed_end == end && parsed >= minimum && parsed <= maximum) {
    setting = parsed;
  } else {
    reject(fmt::format("{}{}", prefix, short_name), *value, range_text);
  }
}

void property_reader::refuse_unknown() {
  for (auto entry = properties_.lower_bound(prefix); entry != properties_.end() && entry->first.starts_with(prefix);
       ++entry) {
    if (entry->second.empty() || entry->first.starts_with(receptionist_prefix) || known_names_.contains(entry->first)) {
      continue;
    }
    std::string name_list;
    for (const auto& name : known_names_) {
      name_list += fmt::format("{}{}", name_list.empty() ? "" : ", ", name.substr(prefix.size()));
    }
    reject(entry->first, entry->second,
           fmt::format("a known property name; the names after 'cluster.' are receptionist.* and {}", name_list));
  }
}

const std::string* property_reader::find(std::string_view short_name) {
  auto name = fmt::format("{}{}", prefix, short_name);
  const auto found = properties_.find(name);
  known_names_.insert(std::move(name));
  // As in Ice, a property with an empty value counts as not set.
  return found == properties_.end() || found->second.empty() ? nullptr : &found->second;
}

void property_reader::reject(std::string_view name, std::string_view value, std::string_view expected) {
  if (outcome_) outcome_ = fail(errc::invalid_argument, "{} is '{}'; expected {}", name, value, expected);
}

}  // namespace muster::cluster
