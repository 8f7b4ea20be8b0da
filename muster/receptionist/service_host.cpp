#include "muster/receptionist/service_host.hpp"

#include <string>
#include <vector>

#include <fmt/ranges.h>

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster {

service_host::service_host(actor_system& system, std::shared_ptr<muster::cluster::node> cluster_node)
    : system_{&system},
      cluster_{std::move(cluster_node)},
      receptionist_{muster::receptionist::start(system, cluster_)} {}

void service_host::begin_turns_at(std::uint32_t first_turn) const noexcept {
  for (auto& counter : system_->kernel()->routing_counters()) counter.store(first_turn, std::memory_order_relaxed);
}

void service_host::before_leaving(std::function<void()> step) const { system_->kernel()->add_step(std::move(step)); }

result<void> service_host::finish() const {
  const auto kernel = system_->kernel();
  if (auto stopped = kernel->shutdown(); !stopped) return stopped;
  std::vector<std::string> counts;
  for (std::size_t index = 0; index < dead_letter_reasons; ++index) {
    const auto reason = static_cast<dead_letter_reason>(index);
    const std::uint64_t count = kernel->dead_letter_sink().count(reason);
    if (count != 0) counts.push_back(fmt::format("{} {}", count, to_string(reason)));
  }
  if (counts.empty()) return kernel->check_nothing_dropped();
  return fail(errc::unavailable, "not all messages were delivered (dead letters: {})", fmt::join(counts, ", "));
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
    options.on_failure.on_failure = supervision::action::restart;
    options.on_failure.restarts_max = given.restarts_max.value_or(actor_kernel::supervisor::no_limit);
  }
  // When one coroutine throws, keep the actor's other coroutines running. Do not keep them if the program has
  // configured a stop or a backoff, because both mean that all of the actor's work should end.
  options.on_failure.spares_coroutines =
      given.backoff == duration{0} && (given.is_unchosen || given.on_failure == supervision::action::restart);
  return options;
}

}  // namespace muster
