// Compares docs/reference/actor-properties.md with the code.

#include <gtest/gtest.h>

#include <chrono>
#include <fstream>
#include <map>
#include <regex>
#include <set>
#include <sstream>
#include <string>

#include <fmt/chrono.h>

#include "muster/base/duration_text.hpp"
#include "muster/os/actor_pool.hpp"
#include "muster/receptionist/options.hpp"
#include "muster/runtime/join_plan.hpp"

namespace muster::cluster {
namespace {

const joining_process sample_process{.system = "shop", .node = "a", .host = "web", .unique_suffix = "1"};

/// A row of the table of settings.
struct row {
  std::string default_value;  ///< without backticks; empty if the default is described in words
  std::string allowed;        ///< the column with the allowed values
};

/// Returns the rows of the table, by the name of the setting.
std::map<std::string, row> documented_rows() {
  std::ifstream file{MUSTER_DOCS "/reference/actor-properties.md"};
  std::map<std::string, row> out;
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with("| `cluster.")) continue;
    std::istringstream cells{line.substr(1)};
    std::string name;
    std::string value;
    std::string allowed;
    std::getline(cells, name, '|');
    std::getline(cells, value, '|');
    std::getline(cells, allowed, '|');
    const auto text_in_backticks = [](std::string text) {
      text.erase(0, text.find_first_not_of(' '));
      text.erase(text.find_last_not_of(' ') + 1);
      const bool is_code = text.size() > 1 && text.front() == '`' && text.find('`', 1) == text.size() - 1;
      return is_code ? text.substr(1, text.size() - 2) : std::string{};
    };
    EXPECT_TRUE(out.emplace(text_in_backticks(name), row{text_in_backticks(value), allowed.substr(1)}).second)
        << name << " has two rows";
  }
  return out;
}

/// The error for an unknown property lists the known names after the text `marker`. Returns these names, each with
/// `prefix` in front.
std::set<std::string> names_in_error(const std::string& error_text, std::string_view marker,
                                     const std::string& prefix) {
  std::set<std::string> out;
  std::string list = error_text.substr(error_text.find(marker) + marker.size());
  for (std::size_t position; (position = list.find(" and ")) != std::string::npos;) list.replace(position, 5, ", ");
  std::istringstream names{list};
  for (std::string name; std::getline(names, name, ',');) {
    name.erase(0, name.find_first_not_of(' '));
    name.erase(std::min(name.find(' '), name.size()));
    if (name != "receptionist.*") out.insert(prefix + name);
  }
  return out;
}

/// Returns the resulting settings as one string, so that tests can compare them, or else the error message.
std::string settings_of(const config::property_map& properties) {
  const auto plan = plan_join({.properties = properties}, sample_process);
  if (!plan) return plan.error().message;
  const auto& node = plan->node;
  const auto& timing = node.membership;
  return fmt::format(
      "{} {} {} | {} {} {} {} {} {} {} {} {} {} {} | {} {} | {} {} | {} {} {} | {} | {} {} {} | {} {} {} {} {}",
      plan->transport_options.listen, node.cluster, node.seeds.size(), timing.probe_interval, timing.probe_timeout,
      timing.suspicion_time, timing.removal_timeout, timing.removed_horizon, timing.heal_interval,
      timing.join_retry_min, timing.join_retry_max, timing.leave_timeout, node.drain_quiet, node.drain_timeout,
      timing.keep_majority, timing.majority_delay, node.frame_bytes_max, plan->transport_options.in_flight_bytes_max,
      plan->transport_options.connect_timeout, plan->transport_options.stop_timeout,
      plan->transport_options.silence_timeout, node.gossip.taken_from == gossip::update_source::origin_only,
      node.arbiter_lease, plan->arbiter.timeout, plan->slow_turn.value_or(os::actor_pool::options{}.slow_turn),
      node.gather_timeout, node.guest, node.guests_max, node.guest_backlog_bytes_max,
      node.guest_backlog_total_bytes_max);
}

std::string receptionist_settings_of(const config::property_map& properties) {
  const auto resolved =
      receptionist::options{}.configuration(properties).resolve(receptionist::settings{}.gossip_interval);
  if (!resolved) return resolved.error().message;
  return fmt::format("{} {} {} {} {}", resolved->max_subscribers_per_key, resolved->max_subscribers_total,
                     resolved->gossip_interval, resolved->watch_registered, resolved->repeat_when_complete);
}

TEST(configuration_page, has_a_row_for_each_setting_and_for_nothing_else) {
  auto known_names = names_in_error(settings_of({{"cluster.no-such", "1"}}), "' are ", "cluster.");
  known_names.merge(names_in_error(receptionist_settings_of({{"cluster.receptionist.no-such", "1"}}), "' are ",
                                   "cluster.receptionist."));
  std::set<std::string> documented_names;
  for (const auto& [name, documented_row] : documented_rows()) documented_names.insert(name);
  EXPECT_EQ(documented_names, known_names);
}

TEST(configuration_page, gives_the_actual_defaults) {
  std::size_t compared_count = 0;
  for (const auto& [name, documented_row] : documented_rows()) {
    const std::string& value = documented_row.default_value;
    if (value.empty()) continue;  // the page describes this default in words
    if (name.starts_with("cluster.receptionist.")) {
      EXPECT_EQ(receptionist_settings_of({{name, value}}), receptionist_settings_of({})) << name;
    } else {
      EXPECT_EQ(settings_of({{name, value}}), settings_of({})) << name;
    }
    ++compared_count;
  }
  EXPECT_GE(compared_count, 20U);
}

/// Returns the error message for these settings, or an empty string if they are valid.
std::string validation_error(const config::property_map& properties) {
  const auto plan = plan_join({.properties = properties}, sample_process);
  if (!plan) return plan.error().message;
  membership::options membership_options = plan->node.membership;
  membership_options.name = plan->node.name;
  membership_options.cluster = plan->node.cluster;
  membership_options.address = "somewhere";
  membership_options.incarnation = membership::incarnation{1};
  if (const auto valid = validate(plan->node); !valid) return valid.error().message;
  if (const auto valid = membership::validate(membership_options); !valid) return valid.error().message;
  const auto resolved =
      receptionist::options{}.configuration(properties).resolve(receptionist::settings{}.gossip_interval);
  return resolved ? std::string{} : resolved.error().message;
}

TEST(configuration_page, gives_the_actual_ranges) {
  const std::regex range{"^`([^`]+)` (to `([^`]+)`|or more).*"};
  std::size_t compared_count = 0;
  for (const auto& [name, documented_row] : documented_rows()) {
    const bool is_time = documented_row.allowed.starts_with("a time");
    std::smatch bounds;
    if (!is_time && !std::regex_match(documented_row.allowed, bounds, range)) continue;  // the page gives no range
    // The page defines "a time" as 1 ms to 24 h.
    const std::string minimum = is_time ? "1ms" : bounds.str(1);
    const std::string maximum = is_time ? "24h" : bounds.str(3);
    const auto error_with = [&name = name](const std::string& value) {
      config::property_map properties{{name, value}};
      if (name == "cluster.join-retry-min") properties.emplace("cluster.join-retry-max", "24h");
      if (name == "cluster.join-retry-max") properties.emplace("cluster.join-retry-min", "1ms");
      return validation_error(properties);
    };
    const auto add_to_bound = [](const std::string& bound, int delta) {
      const bool is_number = bound.find_first_not_of("0123456789") == std::string::npos;
      return is_number
                 ? fmt::to_string(std::stoll(bound) + delta)
                 : fmt::format(
                       "{}us",
                       std::chrono::duration_cast<std::chrono::microseconds>(*parse_duration(bound)).count() + delta);
    };
    EXPECT_EQ(error_with(minimum), "") << name;
    EXPECT_TRUE(error_with(add_to_bound(minimum, -1)).starts_with(name + " is '"))
        << error_with(add_to_bound(minimum, -1));
    if (!maximum.empty()) {
      EXPECT_EQ(error_with(maximum), "") << name;
      EXPECT_TRUE(error_with(add_to_bound(maximum, 1)).starts_with(name + " is '"))
          << name << error_with(add_to_bound(maximum, 1));
    }
    ++compared_count;
  }
  EXPECT_GE(compared_count, 16U);
}

}  // namespace
}  // namespace muster::cluster
