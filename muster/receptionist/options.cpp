#include "muster/receptionist/options.hpp"

#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "muster/config/property_reader.hpp"

namespace muster::receptionist {

namespace {

constexpr std::string_view prefix = "cluster.receptionist.";
constexpr std::size_t subscribers_max = 1'000'000'000;

}  // namespace

options& options::max_subscribers_per_key(std::int64_t value) {
  max_per_key_ = value;
  return *this;
}

options& options::max_subscribers_total(std::int64_t value) {
  max_total_ = value;
  return *this;
}

options& options::gossip_interval(any_duration value) {
  gossip_interval_ = value;
  return *this;
}

options& options::watch_registered(bool value) {
  watch_registered_ = value;
  return *this;
}

options& options::repeat_when_complete(bool value) {
  repeat_when_complete_ = value;
  return *this;
}

options& options::configuration(property_map properties) {
  properties_ = std::move(properties);
  return *this;
}

options& options::add_configuration(property_map properties) {
  properties.merge(properties_);
  return configuration(std::move(properties));
}

result<settings> options::resolve(any_duration gossip_interval) const {
  return apply_to({.gossip_interval = gossip_interval});
}

result<settings> options::apply_to(settings defaults) const {
  // Write each setter's value over the corresponding property, so that setters and properties go through the same
  // validation.
  property_map merged = properties_;
  const auto set = [&](std::string_view short_name, std::string value) {
    merged.insert_or_assign(fmt::format("{}{}", prefix, short_name), std::move(value));
  };
  if (max_per_key_) set("max-subscribers-per-key", std::to_string(*max_per_key_));
  if (max_total_) set("max-subscribers-total", std::to_string(*max_total_));
  if (gossip_interval_) set("gossip-interval", fmt::format("{}ns", gossip_interval_->count()));
  if (watch_registered_) set("watch-registered", *watch_registered_ ? "true" : "false");
  if (repeat_when_complete_) set("repeat-when-complete", *repeat_when_complete_ ? "true" : "false");

  config::property_reader source{merged, prefix};
  settings out = defaults;
  const auto count_range = fmt::format("a number from 1 to {}", subscribers_max);
  source.number("max-subscribers-per-key", out.max_subscribers_per_key, 1, subscribers_max, count_range);
  source.number("max-subscriptions-total", out.max_subscribers_total, 1, subscribers_max, count_range);
  source.number("max-subscribers-total", out.max_subscribers_total, 1, subscribers_max, count_range);
  source.time("gossip-interval", out.gossip_interval, std::chrono::milliseconds{1}, std::chrono::hours{1},
              "a duration from 1ms to 1h");
  source.flag("watch-registered", out.watch_registered);
  source.flag("repeat-when-complete", out.repeat_when_complete);
  source.refuse_unknown(
      "max-subscribers-per-key, max-subscribers-total, max-subscriptions-total, gossip-interval, watch-registered and "
      "repeat-when-complete");
  if (!source.outcome()) return fail(source.outcome().error());
  return out;
}

}  // namespace muster::receptionist
