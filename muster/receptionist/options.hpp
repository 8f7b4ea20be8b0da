#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "muster/base/any_duration.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::receptionist {

/// The validated options, with defaults filled in.
struct settings {
  std::size_t max_subscribers_per_key{1'000};
  std::size_t max_subscribers_total{10'000};  ///< a subscriber to three keys counts three times
  duration gossip_interval{std::chrono::seconds{1}};
  /// If true, every registration ends when its actor stops, as if it had been made with `while_alive()`.
  bool watch_registered{false};
  /// If true, a subscriber gets a listing again when it becomes complete, even if its actors are unchanged.
  bool repeat_when_complete{true};

  friend bool operator==(const settings&, const settings&) = default;
};

/// Properties by name. An empty value means the same as no value.
using property_map = std::map<std::string, std::string, std::less<>>;

/// The options of a receptionist. Each can be given as a property (see `configuration`) or through its setter. The
/// setter takes precedence. For example:
///
///     receptionist::start(system, nullptr, receptionist::options{}.max_subscribers_per_key(50));
///
/// The properties have the prefix `cluster.receptionist.`:
/// - `max-subscribers-per-key` and `max-subscribers-total`: each from 1 to 1,000,000,000.
/// - `gossip-interval`: a duration such as `500ms` or `1s`; a number alone is in milliseconds. It must be between 1 ms
///   and 1 h. In a cluster, an interval above 1 s must also not exceed a twelfth of `cluster.removed-horizon`, the time
///   for which the cluster remembers a removed node.
/// - `watch-registered` and `repeat-when-complete`: true or false.
class options {
 public:
  options& max_subscribers_per_key(std::int64_t value);
  options& max_subscribers_total(std::int64_t value);
  /// Another name for `max_subscribers_total`.
  options& max_subscriptions_total(std::int64_t value) { return max_subscribers_total(value); }
  options& gossip_interval(any_duration value);
  options& watch_registered(bool value);
  options& repeat_when_complete(bool value);
  /// Supplies the properties. Those without the prefix `cluster.receptionist.` are ignored.
  options& configuration(property_map properties);
  /// Like `configuration`, but merges `properties` into the earlier ones. The new values take precedence.
  options& add_configuration(property_map properties);

  /// Validates the options, and returns the resulting settings. The parameter `gossip_interval` applies if the options
  /// set no interval. Fails with `invalid_argument` and a message that names the setting, its value and the allowed
  /// values.
  [[nodiscard]] result<settings> resolve(any_duration gossip_interval = settings{}.gossip_interval) const;
  /// Validates the options and returns the resulting settings, taking each unset option from `defaults`. Fails like
  /// `resolve`.
  [[nodiscard]] result<settings> apply_to(settings defaults) const;

 private:
  std::optional<std::int64_t> max_per_key_;
  std::optional<std::int64_t> max_total_;
  std::optional<duration> gossip_interval_;
  std::optional<bool> watch_registered_;
  std::optional<bool> repeat_when_complete_;
  property_map properties_;
};

}  // namespace muster::receptionist
