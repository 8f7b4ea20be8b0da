#include "muster/deployment/server_changes.hpp"

#include <IceGrid/Descriptor.h>

namespace muster::deployment {
namespace {

name_set services_of(const descriptor::server_entry& entry) {
  name_set names;
  if (const auto* box = dynamic_cast<const IceGrid::IceBoxDescriptor*>(entry.server.get())) {
    for (const auto& service : box->services) {
      // Skip empty names: a `node_protocol::removal` with an empty service name removes the whole server.
      if (service.descriptor && !service.descriptor->name.empty()) names.insert(service.descriptor->name);
    }
  }
  return names;
}

}  // namespace

by_name<std::vector<server_change>> changes_between(const catalog::state& before, const catalog::state& after) {
  by_name<std::vector<server_change>> changes;
  for (const auto& former : before.servers()) {
    const auto* present = after.find_server(former.id());
    if (present == nullptr || present->entry.node != former.entry.node) {
      changes[former.entry.node].push_back({.before = &former.entry});
    } else if (present != &former && present->entry != former.entry) {
      changes[former.entry.node].push_back({&former.entry, &present->entry});
    }
  }
  for (const auto& present : after.servers()) {
    const auto* former = before.find_server(present.id());
    if (former == nullptr || former->entry.node != present.entry.node) {
      changes[present.entry.node].push_back({.after = &present.entry});
    }
  }
  return changes;
}

std::vector<node_protocol::removal> removals_of(const descriptor::server_entry& former, const catalog::state& state) {
  const auto* application = state.find_application(former.application);
  if (application != nullptr && !application->contents->problems.empty()) return {};
  const auto* present = state.find_server(former.id);
  if (present == nullptr) return {{.server = former.id}};
  if (present->entry.node != former.node || !present->entry.problem.empty()) return {};

  std::vector<node_protocol::removal> removals;
  const auto remaining = services_of(present->entry);
  for (const auto& service : services_of(former)) {
    if (!remaining.contains(service)) removals.push_back({former.id, service});
  }
  return removals;
}

bool is_deployed(const node_protocol::removal& removed, const catalog::state& state) {
  const auto* server = state.find_server(removed.server);
  return server != nullptr && (removed.service.empty() || services_of(server->entry).contains(removed.service));
}

}  // namespace muster::deployment
