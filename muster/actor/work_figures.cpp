#include "muster/actor/work_figures.hpp"

#include <algorithm>

namespace muster::actor_kernel {

void time_histogram::add(duration time) noexcept {
  std::size_t index = 0;
  while (index < bounds_us.size() && time > std::chrono::microseconds{bounds_us[index]}) ++index;
  buckets[index].fetch_add(1, std::memory_order_relaxed);
  sum_ns.fetch_add(static_cast<std::uint64_t>(std::max(time, duration{0}).count()), std::memory_order_relaxed);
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
Figures& figure_table<Figures>::of(work_kind kind, std::string_view name) {
  return figures_.with([&](auto& by_kind) -> Figures& {
    figures_by_name& known = by_kind[kind];
    if (const auto found = known.find(name); found != known.end()) return found->second;
    const auto [entry, is_new] = known.try_emplace(std::string{known.size() < names_max ? name : other_names});
    if (is_new) {
      entry->second.kind = kind;
      entry->second.name = entry->first;
    }
    return entry->second;
  });
}

template <typename Figures>
std::vector<const Figures*> figure_table<Figures>::all() const {
  std::vector<const Figures*> out;
  figures_.with([&](const auto& by_kind) {
    for (const auto& [kind, known] : by_kind) {
      for (const auto& [name, figures] : known) out.push_back(&figures);
    }
  });
  return out;
}

template class figure_table<work_figures>;
template class figure_table<ask_figures>;

}  // namespace muster::actor_kernel
