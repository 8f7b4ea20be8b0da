#include "muster/grid/registry/trust/revocation_report.hpp"

#include <set>

namespace muster::grid::registry {

std::vector<pending_daemon> find_pending(const trust::revocations::value_type& entry, const published_state& state,
                                         const std::vector<services::problems::replica_view>& replicas,
                                         const services::agents::lost_agents& lost,
                                         const trust::machine_table& machines) {
  using enum pending_daemon::reason;
  std::vector<pending_daemon> out;
  for (const auto& replica : replicas) {
    const auto* active = state.replicas->find(replica.name);
    if (active != nullptr && trust::includes(active->revoked, entry)) continue;
    out.push_back({"replica", replica.name, active != nullptr ? unconfirmed : absent});
  }
  std::set<std::string> nodes;
  for (const auto& node : state.nodes.nodes) nodes.emplace(node.id());
  for (const auto& agent : lost) nodes.insert(agent.name);
  for (const auto& [name, machine] : machines.all()) {
    if (machine.runs_programs) nodes.insert(name);
  }
  for (const auto& application : state.view.state.applications()) {
    nodes.insert(application.owned->nodes.begin(), application.owned->nodes.end());
  }
  for (const auto& name : nodes) {
    const auto* stored = state.nodes.stored_revocations.get(name);
    if (stored != nullptr && trust::includes(**stored, entry)) continue;
    out.push_back({"node", name, state.nodes.nodes.find(name) != nullptr ? unconfirmed : absent});
  }
  std::erase_if(out, [&](const pending_daemon& one) { return one.name == entry.first; });
  return out;
}

std::vector<trust::deployed_program> programs_known_to(const std::string& name, const trust::machine_record& machine,
                                                       const catalog::state& stored) {
  std::set<trust::deployed_program> found{machine.former_programs.begin(), machine.former_programs.end()};
  for (const auto& server : stored.servers()) {
    if (machine.was_server || server.entry.node == name) found.insert({server.entry.application, server.entry.id});
  }
  return {found.begin(), found.end()};
}

}  // namespace muster::grid::registry
