#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include "muster/grid/catalog/service_tables.hpp"
#include "muster/grid/node/protocol/messages.hpp"
#include "muster/grid/services/view_editor.hpp"

namespace muster::grid::services::agents {

/// The part of an agent's view that shows its own machine, and stays correct without any replica. Sans-IO, and owned by
/// one strand.
///
/// Registered instances come from the agent. A replica reports which instances are deployed here (the *told*
/// instances), and the agent's node knows whether they run.
class own_instances {
 public:
  own_instances(view_editor& editor, const catalog::hosted& local);

  void handle_local(const catalog::hosted& local);
  /// Call it when the reserved service names have changed. It hides or shows the registered instances accordingly.
  void handle_claims() { show_registered(/*before=*/nullptr); }
  /// Adds an instance that a replica lists on this machine. Ignores registered instances, which the agent knows itself.
  void handle_told(const place& at, instance told);
  void handle_untold(const place& at);
  /// Removes an instance that the agent's replica no longer lists. If that replica is stale, the instance stays as long
  /// as its server is installed on this node.
  void handle_missing(const place& at);
  void handle_server(const node::protocol::server_status& status);
  void handle_source(bool has_source, bool is_stale);

  [[nodiscard]] const std::string& name() const noexcept { return own_.host->name; }

 private:
  void show_registered(const catalog::hosted* before);
  void forget_if_gone(const std::string& server);
  /// Reserves the id of a deployed instance, as the replicas do. `step` is 1 or -1.
  void count_claim(const instance& told, int step);
  void show_told(const place& at, const instance& told);

  view_editor& editor_;
  catalog::hosted own_;  ///< includes the check `serfHealth`
  std::shared_ptr<const catalog::host> local_host_;
  std::map<place, instance> told_;
  std::map<std::string, node::protocol::server_status> servers_;  ///< by id
  std::set<place> missing_;  ///< the instances in `told_` that a stale replica does not list
  bool has_source_{false};
  bool is_source_stale_{false};
};

/// The placeholder for the time of a status change. An agent needs no real time, because only replicas show an
/// instance's history.
inline constexpr std::int64_t no_time = 0;

}  // namespace muster::grid::services::agents
