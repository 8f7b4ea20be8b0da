#include "muster/grid/deployment/server_changes.hpp"

#include <IceGrid/Descriptor.h>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::grid::deployment {
namespace {

name_set services_of(const catalog::descriptor::server_entry& entry) {
  name_set names;
  if (const auto* box = dynamic_cast<const IceGrid::IceBoxDescriptor*>(entry.server.get())) {
    for (const auto& service : box->services) {
      // Skip empty names: a `node::protocol::removal` with an empty service name removes the whole server.
      if (service.descriptor && !service.descriptor->name.empty()) names.insert(service.descriptor->name);
    }
  }
  return names;
}

}  // namespace

by_name<std::vector<server_change>> changes_between(const catalog::state& before, const catalog::state& after) {
  by_name<std::vector<server_change>> changes;
  observation::for_each_difference(before.servers(), after.servers(), [&](const auto* old_server, const auto* server) {
    if (old_server != nullptr && server != nullptr && old_server->entry.node == server->entry.node) {
      const auto& entry = server->entry;
      if (old_server->entry != entry) changes[entry.node].push_back({&old_server->entry, &entry});
      return;
    }
    if (old_server != nullptr) changes[old_server->entry.node].push_back({.before = &old_server->entry});
    if (server != nullptr) changes[server->entry.node].push_back({.after = &server->entry});
  });
  return changes;
}

catalog::state without_ended_rollouts(const catalog::state& before, const catalog::state& after) {
  auto out = before;
  std::vector<catalog::row> rows;
  for (const auto& application : before.applications()) {
    const auto* later = application.rollout ? after.find_application(application.id()) : nullptr;
    if (later == nullptr || later->rollout) continue;
    (void)catalog::replay(out, catalog::remove_rollout{std::string{application.id()}}, /*serial=*/0, rows);
  }
  return out;
}

void add_unchanged(by_name<std::vector<server_change>>& changes, const catalog::state& state,
                   const std::string& application) {
  std::set<const catalog::descriptor::server_entry*> changed;
  for (const auto& [node, node_changes] : changes) {
    for (const auto& change : node_changes) changed.insert(change.after);
  }
  const auto* stored = state.find_application(application);
  if (stored == nullptr) return;
  for (const auto& server : stored->owned->servers) {
    const auto& entry = state.find_server(server.id)->entry;
    if (!changed.contains(&entry)) changes[entry.node].push_back({&entry, &entry});
  }
}

std::vector<node::protocol::removal> removals_of(const catalog::descriptor::server_entry& old_entry,
                                                 const catalog::state& state) {
  const auto* application = state.find_application(old_entry.application);
  // Delete no data if the application has problems, because its servers may be missing only as a result of them.
  if (application != nullptr && !application->owned->problems.empty()) return {};
  if (application != nullptr && application->rollout) return {};  // delete nothing, as the rollout may be undone
  const auto* current = state.find_server(old_entry.id);
  if (current == nullptr) return {{.server = old_entry.id}};
  if (current->entry.node != old_entry.node || !current->entry.problem.empty()) return {};

  std::vector<node::protocol::removal> removals;
  const auto remaining = services_of(current->entry);
  for (const auto& service : services_of(old_entry)) {
    if (!remaining.contains(service)) removals.push_back({old_entry.id, service});
  }
  return removals;
}

bool is_deployed(const node::protocol::removal& removal, const catalog::state& state) {
  const auto* server = state.find_server(removal.server);
  return server != nullptr && (removal.service.empty() || services_of(server->entry).contains(removal.service));
}

}  // namespace muster::grid::deployment
