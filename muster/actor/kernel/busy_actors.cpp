#include "muster/actor/kernel/busy_actors.hpp"

#include <algorithm>
#include <functional>
#include <tuple>

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::actor_kernel {
namespace {

auto load_of(const busy_actor& entry) {
  return std::tuple{entry.running ? entry.running->running_for : duration{0}, entry.queued_count,
                    entry.running.has_value(), entry.handler_time, entry.handled_count};
}

}  // namespace

std::vector<busy_actor> busiest_actors(kernel_state& kernel, std::size_t count_max) {
  std::vector<busy_actor> busiest;
  if (kernel.has_stopped()) return busiest;
  const std::vector<running_handler> handlers = kernel.executor().thread_metrics().handlers;
  kernel.for_each_actor([&](cell& actor) {
    const bool is_measured = actor.meter().shared() != nullptr;
    busy_actor entry{.actor = &actor,
                     .queued_count = is_measured ? actor.measured_backlog() : actor.admission().queued_calls(),
                     .handled_count = actor.totals().handled_count(),
                     .handler_time = actor.totals().handler_time()};
    const auto running = std::ranges::find(handlers, entry.actor, &running_handler::actor);
    if (running != handlers.end()) entry.running = *running;
    const auto place = std::ranges::upper_bound(busiest, load_of(entry), std::greater{}, load_of);
    if (load_of(entry) == load_of({}) || (place == busiest.end() && busiest.size() == count_max)) return;
    if (!actor.path().starts_with("/user/") || std::ranges::count(busiest, entry.actor, &busy_actor::actor) != 0) {
      return;
    }
    busiest.insert(place, std::move(entry));
    if (busiest.size() > count_max) busiest.pop_back();
  });
  return busiest;
}

}  // namespace muster::actor_kernel
