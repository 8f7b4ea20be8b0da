#include "muster/grid/node/newer_servers.hpp"

namespace muster::grid_node {

std::set<std::string> keep_newer_servers(node_protocol::assignment& message, const authority& source,
                                         const std::map<std::string, own_plan>& own, const configuration& node_settings,
                                         own_grid& grid) {
  std::set<std::string> kept;
  for (const auto& [id, plan] : own) {
    // A master decides about the servers that need not run.
    if (!grid.is_known_to(source, id) && (source.is_outdated || plan.should_run)) kept.insert(id);
  }
  // A removal is a positive word.
  for (const auto& [id, service] : message.removed) kept.erase(id);

  std::set<std::string> unchanged;
  for (const auto& plan : message.servers) {
    const auto found = own.find(plan.id);
    if (found == own.end() || *found->second.configured != configure(plan, node_settings)) continue;
    // The source may have got a kept plan at any of its changes.
    if (kept.erase(plan.id) == 0) unchanged.insert(plan.id);
  }
  std::erase_if(message.servers, [&](const descriptor::server_plan& plan) {
    return kept.contains(plan.id) || (source.is_outdated && !own.contains(plan.id) && grid.has_dropped(plan.id));
  });
  std::map<std::string, std::string> applications;
  for (const auto& id : kept) applications[id] = own.at(id).configured->application;
  if (!source.is_outdated) grid.note_servers(message, unchanged, applications);
  return kept;
}

}  // namespace muster::grid_node
