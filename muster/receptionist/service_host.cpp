#include "muster/receptionist/service_host.hpp"

#include <limits>

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster {

service_host::service_host(actor_system& system, std::shared_ptr<muster::cluster::node> cluster_node)
    : system_{&system},
      cluster_{std::move(cluster_node)},
      receptionist_{muster::receptionist::start(system, cluster_)} {}

void service_host::begin_turns_at(std::uint32_t first_turn) const noexcept {
  for (auto& counter : system_->kernel()->routing_counters()) counter.store(first_turn, std::memory_order_relaxed);
}

void service_host::check_may_offer(const any_key& key) const {
  if (!receptionist_.is_guest()) return;
  throw refused{
      {errc::unsupported, fmt::format("a guest cannot offer the service '{}'; only a cluster member can", key.id())}};
}

spawn_options service_host::with_restarts(spawn_options options, bool can_restart) {
  const supervision given = options.on_failure;
  if (can_restart && given.is_unchosen && given.on_failure == supervision::action::stop) {
    // Restart without a limit, so that bad requests cannot stop a service.
    options.on_failure = {supervision::action::restart, std::numeric_limits<std::size_t>::max(),
                          /*window=*/std::chrono::seconds{1}, given.backoff};
    options.on_failure.backoff_max = given.backoff_max;
  }
  // When one coroutine throws, keep the actor's other coroutines running. Do not keep them if the program has
  // configured a stop or a backoff, because both mean that all of the actor's work should end.
  options.on_failure.spares_coroutines =
      given.backoff == duration{0} && (given.is_unchosen || given.on_failure == supervision::action::restart);
  return options;
}

}  // namespace muster
