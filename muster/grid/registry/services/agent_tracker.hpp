#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>
#include "muster/base/event.hpp"
#include "muster/grid/registry/state/kept_file.hpp"
#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/services/agents/hub.hpp"
#include "muster/grid/services/agents/roster.hpp"

namespace muster::registry {

/// Maintains the list of known agents (`agents::roster`): updates it from the reports of this replica and the other
/// replicas, and saves it. Use it only on the replica's strand.
class agent_tracker {
 public:
  agent_tracker(const config::service_settings& settings, kept_file file, std::function<std::int64_t()> wall_clock_ms,
                agents::hub& hub, event_log& log);

  /// Updates the roster from `changes` and from the other replicas' reports. Call it in each turn.
  void follow(const std::vector<agents::presence_change>& changes, const published_state& state, instant now);
  /// Removes a missing agent from the roster. Unless an active replica reports the agent as missing, it fails with
  /// `conflict` if the roster still has the agent, and otherwise with `not_found`.
  [[nodiscard]] result<void> forget(const std::string& agent);
  /// Writes the roster to disk. `follow` calls it once a second while the roster changes, and otherwise once a minute.
  void save();

  [[nodiscard]] const agents::lost_agents& lost() const noexcept { return roster_.lost(); }
  [[nodiscard]] std::set<std::string> expected() const { return roster_.expected(); }
  [[nodiscard]] const agents::roster_summary& summary() const noexcept { return summary_; }

 private:
  const bool accepts_agents_;
  const kept_file file_;
  const std::function<std::int64_t()> wall_clock_ms_;
  agents::hub& hub_;
  event_log& log_;
  agents::roster roster_;
  agents::roster_summary summary_;
  std::shared_ptr<const replica_list> replicas_;  ///< the replicas' reports that were last merged into `roster_`
  bool has_waited_{false};
  std::uint64_t summarised_version_{0};
  std::uint64_t saved_version_{roster_.version()};
  instant saved_at_{};
  std::string logged_failure_;
};

}  // namespace muster::registry
