#include "muster/grid/registry/services/agent_tracker.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::grid::registry {

agent_tracker::agent_tracker(const daemon::service_settings& settings, state_store file,
                             std::function<std::int64_t()> wall_clock_ms, services::agents::agent_sessions& sessions,
                             event_log& log)
    : accepts_agents_{settings.accepts_agents},
      file_{std::move(file)},
      wall_clock_ms_{std::move(wall_clock_ms)},
      sessions_{sessions},
      log_{log},
      known_agents_{settings.agent_forget_after, accepts_agents_ ? byte_view{file_.content} : byte_view{},
                    wall_clock_ms_()} {}

void agent_tracker::follow(const std::vector<services::agents::presence_change>& changes, const published_state& state,
                           instant now) {
  if (!accepts_agents_) return;
  const auto now_ms = wall_clock_ms_();
  for (const auto& change : changes) known_agents_.handle(change, now_ms);
  if (std::exchange(replicas_, state.replicas) != state.replicas) {
    for (const auto& replica : replicas_->replicas) {
      // Ignore a replica's report that its own agent is lost. Only that replica tracks the agent, so no other replica
      // would ever clear the entry.
      auto reported = replica.known_agents;
      reported.lost.erase(replica.published.name);
      known_agents_.handle_peer(reported, now_ms);
      for (const auto& agent : replica.known_agents.forgotten) sessions_.forget(agent);
    }
  }
  if (state.knows_services && !std::exchange(has_waited_, true)) known_agents_.handle_wait_over(now_ms);
  known_agents_.handle_tick(now_ms);
  if (std::exchange(summarised_version_, known_agents_.version()) != known_agents_.version()) {
    summary_ = known_agents_.summary();
  }
  const duration interval =
      saved_version_ == known_agents_.version() ? std::chrono::minutes{1} : std::chrono::seconds{1};
  if (now < saved_at_ + interval) return;
  saved_at_ = now;
  save();
}

result<void> agent_tracker::forget(const std::string& agent) {
  const auto misses_it = [&](const replica_report& replica) { return replica.known_agents.lost.contains(agent); };
  if (known_agents_.lost().get(agent) == nullptr &&
      !(replicas_ && std::ranges::any_of(replicas_->replicas, misses_it))) {
    if (known_agents_.is_present(agent)) {
      return fail(errc::conflict, "agent '{}' does not count as missing yet; try again in a few seconds", agent);
    }
    return fail(errc::not_found, "no missing agent is named '{}'; `muster status` shows the agents that are missing",
                agent);
  }
  known_agents_.forget(agent, wall_clock_ms_());
  sessions_.forget(agent);
  save();
  return {};
}

void agent_tracker::save() {
  if (!accepts_agents_) return;
  const auto saved = file_.save(known_agents_.encode(wall_clock_ms_()));
  if (saved) saved_version_ = known_agents_.version();
  const auto failure = saved ? "" : saved.error().message;
  if (std::exchange(logged_failure_, failure) != failure && !saved) {
    log_.write(event{severity::warning, "roster_not_stored"}.with(
        "message", "cannot save the list of agents (check the disk): " + failure));
  }
}

}  // namespace muster::grid::registry
