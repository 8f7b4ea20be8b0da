#include "muster/grid/node/replicas/newer_servers.hpp"

namespace muster::grid::node {

std::set<std::string> keep_newer_servers(protocol::assignment& message, const authority& source,
                                         const std::map<std::string, own_plan>& own, const configuration& node_settings,
                                         own_grid& grid) {
  std::map<std::string, std::string> application_of;
  for (const auto& plan : message.servers) application_of[plan.id] = plan.application;
  auto kept = message.is_complete ? grid.noted_servers() : std::set<std::string>{};
  for (const auto& [id, plan] : own) kept.insert(id);
  std::erase_if(kept, [&](const std::string& id) {
    // If the node has moved to another grid and kept this server, accept the new grid's plan for it, because an
    // operator has deployed that plan. The exception is a database restored from a backup, whose plan may be older.
    if (grid.is_inherited(id) && application_of.contains(id) && !source.is_restored) return true;
    // Decide whether the node may have to keep its own plan for this server. A master that is not stale may drop a
    // server that does not have to run, but must not replace any server with an older version.
    const bool matters = source.is_stale || application_of.contains(id) || (own.contains(id) && own.at(id).should_run);
    return !matters || grid.is_known_to(source, id);
  });
  // Do not keep a server that the replica removes explicitly. Unlike a mere omission from the list, that is deliberate.
  for (const auto& [id, service] : message.removed) kept.erase(id);

  std::set<std::string> unchanged;
  for (const auto& plan : message.servers) {
    const auto found = own.find(plan.id);
    const bool is_own = found != own.end() && *found->second.configured == configure(plan, node_settings);
    if (!is_own && !(message.is_complete && grid.is_last_plan(plan))) continue;
    // The replica has sent the same plan, so the node need not keep its own. If it was going to keep it, count the
    // server as changed, because the node does not know at which serial the replica got the plan.
    if (kept.erase(plan.id) == 0) unchanged.insert(plan.id);
  }
  std::erase_if(message.servers, [&](const catalog::descriptor::server_plan& plan) {
    return kept.contains(plan.id) || (source.is_stale && !own.contains(plan.id) && grid.has_dropped(plan.id));
  });
  std::map<std::string, std::string> applications;
  for (const auto& id : kept)
    applications[id] = own.contains(id) ? own.at(id).configured->application : application_of[id];
  if (!source.is_stale) grid.note_servers(message, unchanged, applications);
  return kept;
}

}  // namespace muster::grid::node
