#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/base/event.hpp"
#include "muster/grid/services/agents/known_agents.hpp"
#include "muster/grid/services/problems/findings.hpp"

namespace muster::grid::services::problems {

/// The parts of a replica's published state in which the tracker looks for problems.
struct observed_state {
  catalog::state stored;
  deployment::grid_state grid;
  std::vector<replica_view> replicas;
  view services{};
  agents::lost_agents lost_agents{};
  /// Set only during a migration from IceGrid; the string is empty if the migration has no problem.
  std::optional<std::string> migration_problem{};
};

/// Keeps the list of problems. Sans-IO, and owned by one strand.
class problem_tracker {
 public:
  /// Updates the list of problems, and returns the events to log. Always examines the replicas and the applications
  /// with a rollout. Examines other subjects only if they have changed; after a change of an application, that includes
  /// all nodes with servers.
  [[nodiscard]] std::vector<event> update(observed_state next, std::int64_t wall_clock_ms);
  [[nodiscard]] const problem_map& current() const noexcept { return problems_; }

 private:
  using names = std::set<std::string, std::less<>>;
  /// For each server or node, how many of its adapters are in each replica group.
  using groups_by_name = std::map<std::string, std::map<std::string, int>, std::less<>>;

  void update_replicas(const observed_state& previous);
  void update_applications(const observed_state& previous, names& nodes, names& groups);
  /// Whether the node may not have been migrated from IceGrid yet. This grid then does not know the state of its
  /// servers.
  [[nodiscard]] bool is_unmigrated(const std::string& node) const;
  [[nodiscard]] findings examine_service_here(const services::service& service) const;
  [[nodiscard]] findings examine_node_here(const std::string& name) const;
  [[nodiscard]] findings examine_group_here(const catalog::replica_group& group) const;
  void update_move();
  void set_findings(std::string_view subject_type, std::string_view subject, const findings& found);
  void log(severity level, std::string_view name, const problem& changed);

  observed_state state_;
  groups_by_name groups_of_server_;
  groups_by_name groups_of_node_;  ///< also counts the node's servers, under the empty name
  names rolling_;                  ///< the applications with a rollout
  problem_map problems_;
  // The next two members are valid only during a call of `update`.
  std::int64_t now_ms_{0};
  std::vector<event> events_;
};

}  // namespace muster::grid::services::problems
