#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/base/event.hpp"
#include "muster/grid/services/agents/roster.hpp"
#include "muster/grid/services/problems/findings.hpp"

namespace muster::problems {

/// The parts of a replica's published state from which its problems follow.
struct observed_state {
  catalog::state stored;
  deployment::grid_state grid;
  std::vector<replica_view> replicas;
  services::view services{};
  agents::lost_agents lost_agents{};
  std::optional<std::string> move_trouble{};  ///< set during a move from IceGrid, and empty if nothing is wrong with it
};

/// Keeps the list of problems. Sans-IO, and owned by one strand.
class problem_tracker {
 public:
  /// Examines only the subjects that have changed, or all if an application has. Returns the events for the log.
  [[nodiscard]] std::vector<event> update(observed_state next, std::int64_t wall_clock_ms);
  [[nodiscard]] const problem_map& current() const noexcept { return problems_; }

 private:
  using names = std::set<std::string, std::less<>>;
  using groups_by_name = std::map<std::string, names, std::less<>>;

  void update_replicas(const observed_state& previous);
  void update_applications(const observed_state& previous, names& nodes, names& groups);
  /// Whether the node may still be IceGrid's, so that this grid cannot judge its servers.
  [[nodiscard]] bool is_unmoved(const std::string& node) const;
  [[nodiscard]] findings examine_service_here(const services::service& service) const;
  [[nodiscard]] findings examine_node_here(const std::string& name) const;
  [[nodiscard]] findings examine_group_here(const catalog::replica_group& group) const;
  void update_move();
  void set_findings(std::string_view subject_type, std::string_view subject, const findings& found);
  void log(severity level, std::string_view name, const problem& changed);

  observed_state state_;
  groups_by_name groups_of_server_;
  groups_by_name groups_of_node_;  ///< has each node with servers
  names rolling_;                  ///< the applications with a rollout
  problem_map problems_;
  // For one call of `update`.
  std::int64_t now_ms_{0};
  std::vector<event> events_;
};

}  // namespace muster::problems
