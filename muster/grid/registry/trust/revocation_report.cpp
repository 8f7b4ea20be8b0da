#include "muster/grid/registry/trust/revocation_report.hpp"

#include <set>

#include "muster/grid/catalog/release.hpp"

namespace muster::registry {
namespace {

pending_daemon::reason reason_of(bool is_connected, const std::string& version) {
  using enum pending_daemon::reason;
  if (!catalog::is_at_least(version, catalog::release_with::revocations)) return too_old;
  return is_connected ? unconfirmed : absent;
}

}  // namespace

std::vector<pending_daemon> find_pending(const trust::revocations::value_type& entry, const published_state& state,
                                         const std::vector<problems::replica_view>& replicas,
                                         const agents::lost_agents& lost, const trust::machine_table& machines) {
  std::vector<pending_daemon> out;
  for (const auto& replica : replicas) {
    const auto* active = state.replicas->find(replica.name);
    if (active != nullptr && trust::includes(active->revoked, entry)) continue;
    out.push_back({"replica", replica.name, reason_of(active != nullptr, replica.condition.version)});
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
    if (stored != nullptr && *stored && trust::includes(**stored, entry)) continue;
    const auto* node = state.nodes.nodes.find(name);
    const auto version = node != nullptr && node->condition ? node->condition->daemon.version : "";
    out.push_back(
        {"node", name, node != nullptr ? reason_of(/*is_connected=*/true, version) : pending_daemon::reason::absent});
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

}  // namespace muster::registry
