#pragma once

#include <map>
#include <set>
#include <string>

#include "muster/grid/registry/deploy/rollout_coordinator.hpp"
#include "muster/grid/rollout/plan.hpp"

namespace muster::grid::registry {

/// Shows a rollout the state of the grid: the replica's current state, plus the servers of the descriptor that is being
/// deployed.
class rollout_view final : public rollout::grid_view {
 public:
  /// `target` is the descriptor to deploy, or null for a rolling restart. `driver` runs the rollout, and is null during
  /// planning.
  rollout_view(rollout_coordinator& owner, const IceGrid::ApplicationDescriptor* target,
               const rollout_driver* driver = nullptr);

  [[nodiscard]] rollout::scope changes() const;
  /// The server's entry after a step in direction `way`. Null if the server does not exist after that step.
  [[nodiscard]] const catalog::descriptor::server_entry* entry_after(const published_state& state,
                                                                     const std::string& id,
                                                                     rollout::direction way) const;

  [[nodiscard]] rollout::server_view server(const std::string& id) const override;
  [[nodiscard]] rollout::node_state node(const std::string& name) const override;
  [[nodiscard]] std::vector<rollout::outage> outages(const rollout::disruption& wanted,
                                                     rollout::direction way) const override;
  [[nodiscard]] bool should_run(const rollout::record::step& step) const override;
  [[nodiscard]] bool is_busy(const std::string& application) const override;
  [[nodiscard]] bool may_lack_steps(const rollout::record& progress) const override;

 private:
  rollout_coordinator& owner_;
  const replica_runtime& replica_{owner_.changes().dependencies().runtime};
  const rollout_driver* const driver_;
  std::map<std::string, catalog::descriptor::server_entry> previous_;
  std::map<std::string, catalog::descriptor::server_entry> target_;
  /// The names of the services and replica groups that exist once the update has completed (`forward`) or was rolled
  /// back (`back`). Only their outages can block the rollout.
  std::map<rollout::direction, std::set<std::string>> kept_services_;
};

}  // namespace muster::grid::registry
