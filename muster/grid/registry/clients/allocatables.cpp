#include "muster/grid/registry/clients/allocatables.hpp"

#include <map>
#include <string_view>

#include <IceGrid/Descriptor.h>

#include "muster/grid/catalog/descriptor/plan.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::grid::registry {
namespace {

using session::availability;

bool is_disabled(const locator::server_activity* server) { return server != nullptr && !server->is_enabled; }

// Returns whether objects on this node can be allocated. `node_awaited` means not yet: this replica expects the node to
// connect soon.
availability availability_of(const locator::node_activity* node) {
  if (node == nullptr || node->presence == locator::node_presence::silent) return availability::unreachable;
  return node->presence == locator::node_presence::awaited ? availability::node_awaited : availability::ready;
}

availability availability_of(const catalog::descriptor::server_entry& server, const locator::activity& activity) {
  if (!server.problem.empty() || is_disabled(activity.servers.find(server.id))) return availability::disabled;
  return availability_of(activity.nodes.find(server.node));
}

}  // namespace

session::offer offer_of(const locator::view& view) {
  std::map<std::string_view, std::vector<session::offered_object>> by_server;
  for (const auto& application : view.state.applications()) {
    // Offer only the objects of adapters that are in effect (`owned`). An adapter is not in effect if, for example,
    // another application already uses its id.
    for (const auto& adapter : application.owned->adapters) {
      for (const auto& object : adapter.allocatables) by_server[adapter.server].push_back({object.id, object.type});
    }
  }
  session::offer servers;
  for (auto& [id, objects] : by_server) {
    const auto& entry = view.state.find_server(id)->entry;
    const bool is_exclusive = entry.server->allocatable || catalog::descriptor::has_session_activation(entry);
    servers.push_back({entry.id, is_exclusive, availability_of(entry, view.activity), std::move(objects)});
  }
  return servers;
}

bool have_same_offer(const locator::view& left, const locator::view& right) {
  if (!left.state.applications().is_same_as(right.state.applications())) return false;
  bool is_same = true;
  deployment::observation::for_each_difference(left.activity.servers, right.activity.servers,
                                               [&](const auto* old_server, const auto* new_server) {
                                                 if (is_disabled(old_server) != is_disabled(new_server)) {
                                                   is_same = false;
                                                 }
                                               });
  deployment::observation::for_each_difference(left.activity.nodes, right.activity.nodes,
                                               [&](const auto* old_node, const auto* new_node) {
                                                 if (availability_of(old_node) != availability_of(new_node)) {
                                                   is_same = false;
                                                 }
                                               });
  return is_same;
}

const catalog::descriptor::server_entry* find_session_server(const catalog::state& state, const std::string& id) {
  const auto* server = state.find_server(id);
  return server != nullptr && catalog::descriptor::has_session_activation(server->entry) ? &server->entry : nullptr;
}

session::filter_entries filter_entries_of(const catalog::state& state, const std::string& server) {
  session::filter_entries entries;
  const auto& application = *state.find_application(state.find_server(server)->application->text());
  for (const auto& adapter : application.owned->adapters) {
    if (adapter.server != server) continue;
    entries.insert({session::filter_kind::adapter, adapter.id});
    for (const auto* objects : {&adapter.objects, &adapter.allocatables}) {
      for (const auto& object : *objects) {
        entries.insert({session::filter_kind::identity, object.id.name, object.id.category});
      }
    }
  }
  return entries;
}

}  // namespace muster::grid::registry
