#include "muster/registry/allocatables.hpp"

#include <map>
#include <string_view>

#include <IceGrid/Descriptor.h>

#include "muster/descriptor/plan.hpp"

namespace muster::registry {
namespace {

session::availability availability_of(const descriptor::server_entry& server, const locator::activity& running) {
  using session::availability;
  const auto* condition = running.servers.find(server.id);
  if (!server.problem.empty() || (condition != nullptr && !condition->is_enabled)) return availability::disabled;
  const auto* node = running.nodes.find(server.node);
  if (node == nullptr || node->presence == locator::node_presence::silent) return availability::unreachable;
  return node->presence == locator::node_presence::awaited ? availability::awaited : availability::ready;
}

}  // namespace

session::offer offer_of(const locator::view& at) {
  std::map<std::string_view, std::vector<session::offered_object>> by_server;
  for (const auto& application : at.state.applications()) {
    for (const auto& adapter : application.contents->adapters) {
      for (const auto& object : adapter.allocatables) by_server[adapter.server].push_back({object.id, object.type});
    }
  }
  session::offer servers;
  for (auto& [id, objects] : by_server) {
    const auto& entry = at.state.find_server(id)->entry;
    const bool is_exclusive = entry.server->allocatable || descriptor::runs_for_sessions(entry);
    servers.push_back({entry.id, is_exclusive, availability_of(entry, at.running), std::move(objects)});
  }
  return servers;
}

const descriptor::server_entry* find_session_server(const catalog::state& state, const std::string& id) {
  const auto* server = state.find_server(id);
  return server != nullptr && descriptor::runs_for_sessions(server->entry) ? &server->entry : nullptr;
}

session::filter_entries filter_entries_of(const catalog::state& state, const std::string& server) {
  session::filter_entries entries;
  const auto& application = *state.find_application(state.find_server(server)->application->text());
  for (const auto& adapter : application.contents->adapters) {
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

}  // namespace muster::registry
