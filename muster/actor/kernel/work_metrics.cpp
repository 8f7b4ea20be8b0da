#include "muster/actor/kernel/work_metrics.hpp"

#include <algorithm>

namespace muster::actor_kernel {
namespace {

inline void add_to_histogram(auto add, std::size_t start, duration time) noexcept {
  const auto& bounds_us = time_histogram::bounds_us;
  add(start, static_cast<std::uint64_t>(time.count()));
  if (time <= std::chrono::microseconds{bounds_us.front()}) return add(start + 1, 1);
  std::size_t bucket = 1;
  while (bucket < bounds_us.size() && time > std::chrono::microseconds{bounds_us[bucket]}) ++bucket;
  add(start + 1 + bucket, 1);
}

}  // namespace

void work_metrics::handle_begun(duration waited) noexcept {
  counters_.update([waited](auto add) { add_to_histogram(add, wait_index, waited); });
}

void work_metrics::handle_finished(request_outcome outcome, duration took) noexcept {
  counters_.update([outcome, took](auto add) {
    add(static_cast<std::size_t>(outcome), 1);
    add_to_histogram(add, handler_index, took);
  });
}

std::uint64_t work_metrics::queued_count() const noexcept {
  // Read `entered` first, so that messages handled between the two reads do not look like a backlog.
  const std::uint64_t entered = counters_.total(entered_index);
  return entered - std::min(entered, counters_.total(left_index));
}

time_histogram work_metrics::histogram_at(std::size_t start) const noexcept {
  time_histogram out{.sum_ns = counters_.total(start)};
  for (std::size_t i = 0; i < out.buckets.size(); ++i) out.buckets[i] = counters_.total(start + 1 + i);
  return out;
}

std::string_view to_string(work_kind kind) noexcept {
  switch (kind) {
    case work_kind::service: return "service";
    case work_kind::singleton: return "singleton";
    case work_kind::entities: return "entities";
    case work_kind::run_blocking: return "run_blocking";
  }
  return "unknown";
}

ask_outcome outcome_of_ask(const error& cause) noexcept {
  if (cause.code == errc::timed_out) return ask_outcome::timed_out;
  if (cause.has_reached_no_handler) return ask_outcome::refused;
  return cause.code == errc::unavailable ? ask_outcome::unavailable : ask_outcome::error;
}

template <typename Figures>
std::pair<std::size_t, Figures*> metric_table<Figures>::index::find(std::string_view name) const noexcept {
  for (std::size_t probe = std::hash<std::string_view>{}(name);; ++probe) {
    const std::size_t place = probe % places.size();
    Figures* const found = places[place].load();
    if (found == nullptr || found->name == name) return {place, found};
  }
}

template <typename Figures>
Figures& metric_table<Figures>::of(work_kind kind, std::string_view name) {
  index& by_name = indexes_.at(static_cast<std::size_t>(kind));
  // Read the overflow entry `others` before the lookup. If it is already set, the table is full, so a name that the
  // lookup misses can never be added.
  Figures* const others = by_name.others.load();
  if (Figures* const found = by_name.find(name).second) return *found;
  if (others != nullptr) return *others;
  return metrics_.with([&](auto& by_kind) -> Figures& {
    metrics_by_name& known = by_kind[kind];
    const bool fits = known.size() < names_max || known.contains(name);
    const auto [entry, is_new] = known.try_emplace(std::string{fits ? name : other_names});
    Figures& metrics = entry->second;
    if (is_new) {
      metrics.kind = kind;
      metrics.name = entry->first;
      by_name.places[by_name.find(metrics.name).first] = &metrics;
    }
    if (!fits) by_name.others = &metrics;
    return metrics;
  });
}

template <typename Figures>
std::vector<const Figures*> metric_table<Figures>::all() const {
  std::vector<const Figures*> out;
  metrics_.with([&](const auto& by_kind) {
    for (const auto& [kind, known] : by_kind) {
      for (const auto& [name, metrics] : known) out.push_back(&metrics);
    }
  });
  return out;
}

template class metric_table<work_metrics>;
template class metric_table<ask_metrics>;

}  // namespace muster::actor_kernel
