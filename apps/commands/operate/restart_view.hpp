#pragma once

#include <map>
#include <string>

#include "apps/commands/operate/api_client.hpp"
#include "muster/grid/rollout/grid_view.hpp"

namespace muster::apps::operate {

/// The grid's state as the rollout state machine sees it when this command plans or drives a restart. It is built from
/// a replica's latest answers. It omits process ids, so that the state machine retries an unfinished step with a new
/// restart request, which also runs the health check.
class restart_view final : public grid::rollout::grid_view {
 public:
  /// Refreshes the states of the servers and nodes. `servers` is an answer of `/api/v1/servers`.
  void update(const api_client& registry, const json::array& servers);
  /// Returns the node's state as `muster nodes list` shows it, or `failing` if its disk is failing.
  [[nodiscard]] std::string state_of(const std::string& node) const { return field(nodes_, node); }

  [[nodiscard]] grid::rollout::server_view server(const std::string& id) const override { return servers_.at(id); }
  [[nodiscard]] grid::rollout::node_state node(const std::string& name) const override;
  /// Reports no outages, because the replica checks for them itself on each restart request.
  [[nodiscard]] std::vector<grid::rollout::outage> outages(const grid::rollout::disruption& /*wanted*/,
                                                           grid::rollout::direction /*way*/) const override {
    return {};
  }
  [[nodiscard]] bool should_run(const grid::rollout::record::step& /*step*/) const override { return true; }
  [[nodiscard]] bool is_busy(const std::string& /*application*/) const override { return false; }
  [[nodiscard]] bool may_lack_steps(const grid::rollout::record& /*progress*/) const override { return false; }

 private:
  json::value nodes_ = json::object{};
  std::map<std::string, grid::rollout::server_view> servers_;
};

}  // namespace muster::apps::operate
