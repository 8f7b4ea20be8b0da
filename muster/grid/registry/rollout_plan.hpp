#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "muster/grid/catalog/change.hpp"
#include "muster/grid/registry/published_state.hpp"
#include "muster/grid/registry/update_policy.hpp"

namespace muster::registry {

/// The steps of a rollout, and what the grid's state means for them. It does no I/O.
class rollout_plan {
 public:
  using shared_descriptor = std::shared_ptr<const IceGrid::ApplicationDescriptor>;

  /// Refuses what a plain sync would refuse. In both, servers that serve come last, so that their groups get help
  /// first.
  [[nodiscard]] static result<rollout_plan> for_update(const published_state& state, const shared_descriptor& target,
                                                       const update_policy& policy);
  [[nodiscard]] static result<rollout_plan> for_restart(const published_state& state,
                                                        const std::vector<std::string>& servers,
                                                        const update_policy& policy);
  /// The unfinished rollout of this application.
  [[nodiscard]] static rollout_plan stored_for(const published_state& state, const catalog::application& application);
  /// `target` is null for a restart.
  explicit rollout_plan(catalog::rollout_record progress, shared_descriptor target = nullptr);

  /// Its id is empty while a replica is too old to store it.
  catalog::rollout_record record;

  [[nodiscard]] const shared_descriptor& target() const noexcept { return target_; }
  /// The change that stores the progress.
  [[nodiscard]] catalog::change as_change() const;
  /// Null for a restart, and if another change has replaced the application.
  [[nodiscard]] const catalog::application* application_in(const published_state& state) const;
  /// What the server's step makes of it. Null if a restart's server has been removed.
  [[nodiscard]] const descriptor::server_entry* entry_after(const published_state& state,
                                                            const std::string& server) const;
  /// Those that go at the end of an update.
  [[nodiscard]] std::vector<std::string> removed_servers(const published_state& state) const;
  /// The step of an added member that is disabled, if only servers that go still serve.
  [[nodiscard]] std::optional<std::size_t> missing_successor(const published_state& state) const;

  /// The server of an update then gets the target when the rollout is complete.
  void leave_out(std::size_t index);
  /// Leaves out the unproven steps whose nodes are down. Unless `is_allowed`, it fails with `conflict` if there is one.
  [[nodiscard]] result<void> leave_out_down_nodes(const published_state& state, bool is_allowed);
  [[nodiscard]] bool may_leave_out(const published_state& state, std::size_t index) const;

  // For a master that finds the rollout unfinished.

  /// An earlier master may have taken steps that this one does not know.
  [[nodiscard]] bool may_lack_steps(const published_state& state) const;
  [[nodiscard]] std::vector<std::string> nodes(const published_state& state) const;
  /// No node or server is about to return, and the missing ones leave each application a server to spare.
  [[nodiscard]] bool is_safe_to_go_on(const published_state& state) const;

 private:
  [[nodiscard]] result<rollout_plan> in_order(const published_state& state) &&;
  [[nodiscard]] bool is_away(const published_state& state, const std::string& server) const;

  shared_descriptor target_;
  std::map<std::string, descriptor::server_entry> target_servers_;
};

}  // namespace muster::registry
