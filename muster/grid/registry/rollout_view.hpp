#pragma once

#include <functional>
#include <map>
#include <string>

#include "muster/grid/registry/service.hpp"
#include "muster/grid/rollout/plan.hpp"

namespace muster::registry {

/// Shows a rollout the replica's current state, and the servers of its target descriptor.
class rollout_view final : public rollout::grid_view {
 public:
  using busy_check = std::function<bool(const std::string& application)>;

  /// `target` is null for a restart. A view that only serves for planning needs no `is_busy`.
  rollout_view(const service& replica, const IceGrid::ApplicationDescriptor* target, busy_check is_busy = {});

  [[nodiscard]] rollout::scope changes() const;
  /// What a step in this direction makes of the server. Null if it does not exist afterwards.
  [[nodiscard]] const descriptor::server_entry* entry_after(const published_state& state, const std::string& id,
                                                            rollout::direction way) const;

  [[nodiscard]] rollout::server_view server(const std::string& id) const override;
  [[nodiscard]] rollout::node_state node(const std::string& name) const override;
  [[nodiscard]] std::size_t count_serving(const std::string& application) const override;
  [[nodiscard]] bool is_member(const std::string& id) const override;
  [[nodiscard]] bool should_run(const rollout::record::step& step) const override;
  [[nodiscard]] bool is_busy(const std::string& application) const override { return is_busy_(application); }
  [[nodiscard]] bool may_lack_steps(const rollout::record& progress) const override;

 private:
  const service& replica_;
  const busy_check is_busy_;
  std::map<std::string, descriptor::server_entry> previous_;
  std::map<std::string, descriptor::server_entry> target_;
};

}  // namespace muster::registry
