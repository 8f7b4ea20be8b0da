#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>
#include "muster/base/event.hpp"
#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/registry/state/state_store.hpp"
#include "muster/grid/services/agents/agent_sessions.hpp"
#include "muster/grid/services/agents/known_agents.hpp"

namespace muster::grid::registry {

/// Maintains the list of known agents (`services::agents::known_agents`): updates it from the reports of this replica
/// and the other replicas, and saves it. Use it only on the replica's strand.
class agent_tracker {
 public:
  agent_tracker(const daemon::service_settings& settings, state_store file, std::function<std::int64_t()> wall_clock_ms,
                services::agents::agent_sessions& sessions, event_log& log);

  /// Updates the list from `changes` and from the other replicas' reports. Call it in each turn.
  void follow(const std::vector<services::agents::presence_change>& changes, const published_state& state, instant now);
  /// Removes a missing agent from the list. Unless an active replica reports the agent as missing, it fails with
  /// `conflict` if the list still has the agent, and otherwise with `not_found`.
  [[nodiscard]] result<void> forget(const std::string& agent);
  /// Writes the list to disk. `follow` calls it once a second while the list changes, and otherwise once a minute.
  void save();

  [[nodiscard]] const services::agents::lost_agents& lost() const noexcept { return known_agents_.lost(); }
  [[nodiscard]] std::set<std::string> expected() const { return known_agents_.expected(); }
  [[nodiscard]] const services::agents::known_agents_summary& summary() const noexcept { return summary_; }

 private:
  const bool accepts_agents_;
  const state_store file_;
  const std::function<std::int64_t()> wall_clock_ms_;
  services::agents::agent_sessions& sessions_;
  event_log& log_;
  services::agents::known_agents known_agents_;
  services::agents::known_agents_summary summary_;
  std::shared_ptr<const replica_list> replicas_;  ///< the replicas' reports that were last merged into `known_agents_`
  bool has_waited_{false};
  std::uint64_t summarised_version_{0};
  std::uint64_t saved_version_{known_agents_.version()};
  instant saved_at_{};
  std::string logged_failure_;
};

}  // namespace muster::grid::registry
