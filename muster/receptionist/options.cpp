#include "muster/receptionist/options.hpp"

#include <charconv>
#include <string_view>
#include <utility>

#include "muster/base/duration_text.hpp"

namespace muster::receptionist {

namespace {

constexpr std::string_view prefix = "cluster.receptionist.";
constexpr std::int64_t subscribers_max = 1'000'000'000;
constexpr std::int64_t interval_min_ms = 1;
constexpr std::int64_t interval_max_ms = std::int64_t{60} * 60 * 1000;

std::optional<std::int64_t> integer_of(std::string_view text) {
  std::int64_t value = 0;
  const auto [end, error_code] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error_code == std::errc{} && end == text.data() + text.size() ? std::optional{value} : std::nullopt;
}

std::optional<bool> boolean_of(std::string_view text) {
  if (text == "true" || text == "yes" || text == "on" || text == "1") return true;
  if (text == "false" || text == "no" || text == "off" || text == "0") return false;
  return std::nullopt;
}

/// Reads each setting from `setter_value` if there is one, or else from its property. Keeps the first error.
class reader {
 public:
  explicit reader(const property_map& properties) : properties_{properties} {}

  [[nodiscard]] std::size_t count(std::string_view suffix, std::optional<std::int64_t> setter_value,
                                  std::size_t fallback) {
    const auto [name, text] = find(suffix);
    std::optional<std::int64_t> value = setter_value;
    std::string value_text = setter_value ? std::to_string(*setter_value) : text;
    if (!setter_value && text.empty()) return fallback;
    if (!setter_value) value = integer_of(text);
    if (value && *value >= 1 && *value <= subscribers_max) return static_cast<std::size_t>(*value);
    reject(name, value_text, fmt::format("a number from 1 to {}", subscribers_max));
    return fallback;
  }

  [[nodiscard]] duration interval(std::string_view suffix, std::optional<duration> setter_value, duration fallback) {
    const auto [name, text] = find(suffix);
    if (!setter_value && text.empty()) return fallback;
    const std::optional<duration> value = setter_value ? setter_value : parse_duration(text);
    if (value && *value >= std::chrono::milliseconds{interval_min_ms} &&
        *value <= std::chrono::milliseconds{interval_max_ms}) {
      return *value;
    }
    reject(name, setter_value ? fmt::format("{}ns", setter_value->count()) : text, "a duration from 1ms to 1h");
    return fallback;
  }

  [[nodiscard]] bool flag(std::string_view suffix, std::optional<bool> setter_value, bool fallback) {
    const auto [name, text] = find(suffix);
    if (setter_value) return *setter_value;
    if (text.empty()) return fallback;
    if (const auto value = boolean_of(text)) return *value;
    reject(name, text, "true or false");
    return fallback;
  }

  /// Rejects any property that starts with `prefix` but was never looked up. Its name is probably a typo.
  void refuse_unknown() {
    for (auto property = properties_.lower_bound(prefix);
         property != properties_.end() && property->first.starts_with(prefix); ++property) {
      if (known_names_.contains(property->first) || property->second.empty()) continue;
      reject(property->first, property->second,
             "a known property name; the names after 'cluster.receptionist.' are max-subscribers-per-key, "
             "max-subscribers-total, gossip-interval and watch-registered");
    }
  }

  [[nodiscard]] const result<void>& outcome() const noexcept { return outcome_; }

 private:
  std::pair<std::string, std::string> find(std::string_view suffix) {
    std::string name = fmt::format("{}{}", prefix, suffix);
    const auto found = properties_.find(name);
    known_names_.emplace(name, "");
    return {std::move(name), found == properties_.end() ? std::string{} : found->second};
  }
  void reject(std::string_view name, std::string_view value, std::string_view allowed) {
    if (outcome_) outcome_ = fail(errc::invalid_argument, "{} is '{}'; expected {}", name, value, allowed);
  }

  const property_map& properties_;
  property_map known_names_;
  result<void> outcome_;
};

}  // namespace

options& options::max_subscribers_per_key(std::int64_t value) {
  max_per_key_ = value;
  return *this;
}

options& options::max_subscribers_total(std::int64_t value) {
  max_total_ = value;
  return *this;
}

options& options::gossip_interval(duration value) {
  gossip_interval_ = value;
  return *this;
}

options& options::watch_registered(bool value) {
  watch_registered_ = value;
  return *this;
}

options& options::configuration(property_map properties) {
  properties_ = std::move(properties);
  return *this;
}

result<settings> options::resolve(duration gossip_interval) const {
  reader source{properties_};
  settings out;
  out.gossip_interval = gossip_interval;
  out.max_subscribers_per_key = source.count("max-subscribers-per-key", max_per_key_, out.max_subscribers_per_key);
  out.max_subscribers_total = source.count("max-subscribers-total", max_total_, out.max_subscribers_total);
  out.gossip_interval = source.interval("gossip-interval", gossip_interval_, out.gossip_interval);
  out.watch_registered = source.flag("watch-registered", watch_registered_, out.watch_registered);
  source.refuse_unknown();
  if (!source.outcome()) return fail(source.outcome().error());
  return out;
}

}  // namespace muster::receptionist
