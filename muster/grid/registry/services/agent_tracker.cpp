#include "muster/grid/registry/services/agent_tracker.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::registry {

agent_tracker::agent_tracker(const config::service_settings& settings, kept_file file,
                             std::function<std::int64_t()> wall_clock_ms, agents::hub& hub, event_log& log)
    : accepts_agents_{settings.accepts_agents},
      file_{std::move(file)},
      wall_clock_ms_{std::move(wall_clock_ms)},
      hub_{hub},
      log_{log},
      roster_{settings.agent_forget_after, accepts_agents_ ? byte_view{file_.content} : byte_view{}, wall_clock_ms_()} {
}

void agent_tracker::follow(const std::vector<agents::presence_change>& changes, const published_state& state,
                           instant now) {
  if (!accepts_agents_) return;
  const auto now_ms = wall_clock_ms_();
  for (const auto& change : changes) roster_.handle(change, now_ms);
  if (std::exchange(replicas_, state.replicas) != state.replicas) {
    for (const auto& replica : replicas_->replicas) {
      // Ignore a replica's report that its own agent is lost. Only that replica tracks the agent, so no other replica
      // would ever clear the entry.
      auto reported = replica.roster;
      reported.lost.erase(replica.published.name);
      roster_.handle_peer(reported, now_ms);
      for (const auto& agent : replica.roster.forgotten) hub_.forget(agent);
    }
  }
  if (state.knows_services && !std::exchange(has_waited_, true)) roster_.handle_wait_over(now_ms);
  roster_.handle_tick(now_ms);
  if (std::exchange(summarised_version_, roster_.version()) != roster_.version()) summary_ = roster_.summary();
  const duration interval = saved_version_ == roster_.version() ? std::chrono::minutes{1} : std::chrono::seconds{1};
  if (now < saved_at_ + interval) return;
  saved_at_ = now;
  save();
}

result<void> agent_tracker::forget(const std::string& agent) {
  const auto misses_it = [&](const replica_report& replica) { return replica.roster.lost.contains(agent); };
  if (roster_.lost().get(agent) == nullptr && !(replicas_ && std::ranges::any_of(replicas_->replicas, misses_it))) {
    if (roster_.is_present(agent)) {
      return fail(errc::conflict, "agent '{}' does not count as missing yet; try again in a few seconds", agent);
    }
    return fail(errc::not_found, "no missing agent is named '{}'; `muster status` shows the agents that are missing",
                agent);
  }
  roster_.forget(agent, wall_clock_ms_());
  hub_.forget(agent);
  save();
  return {};
}

void agent_tracker::save() {
  if (!accepts_agents_) return;
  const auto saved = file_.save(roster_.encode(wall_clock_ms_()));
  if (saved) saved_version_ = roster_.version();
  const auto failure = saved ? "" : saved.error().message;
  if (std::exchange(logged_failure_, failure) != failure && !saved) {
    log_.write(event{severity::warning, "roster_not_stored"}.with(
        "message", "cannot save the list of agents (check the disk): " + failure));
  }
}

}  // namespace muster::registry
