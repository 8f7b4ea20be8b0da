#include "apps/commands/operate/restart_view.hpp"

namespace muster::apps::operate {

void restart_view::update(const api_client& registry, const json::array& servers) {
  if (const auto status = registry.call("GET", {"status"})) {
    for (const auto& one : status->at("nodes").as_array()) nodes_.as_object()[field(one, "name")] = one.at("state");
    for (const auto& problem : status->at("problems").as_array()) {
      if (field(problem, "kind") != "disk_failing" || field(problem, "subject_type") != "node") continue;
      nodes_.as_object()[field(problem, "subject")] = "failing";
    }
  }
  for (const auto& one : servers) {
    auto& out = servers_[field(one, "id")] = {field(one, "application"), field(one, "node"), field(one, "node")};
    out.is_reported = field(one, "state") != "unknown";
    out.is_disabled = field(one, "enabled") == "false" || state_of(out.node).starts_with("drain");
    out.check_failure = field(one, "check_failure");
    out.serves = field(one, "state") == "active" && out.check_failure.empty() &&
                 node(out.node) != grid::rollout::node_state::down;
    out.is_starting = field(one, "state") == "activating";
    out.last_failure = field(one.at("last_failure"), "cause");
    out.last_failure_id = field(one.at("last_failure"), "time");
  }
}

grid::rollout::node_state restart_view::node(const std::string& name) const {
  const auto state = state_of(name);
  if (state == "down" || state == "silent") return grid::rollout::node_state::down;
  return state == "failing" ? grid::rollout::node_state::disk_failing : grid::rollout::node_state::up;
}

}  // namespace muster::apps::operate
