#include "muster/grid/registry/nodes/node_fallback.hpp"

#include <memory>
#include <set>
#include <string>
#include <utility>

namespace muster::grid::registry {
namespace {

struct node_search {
  node::protocol::command registration;
  std::set<std::string> remaining_nodes;
  registration_outcome refusal;
  registration_done done;
};

std::set<std::string> nodes_that_may_be_ahead(const deployment::grid_state& grid) {
  std::set<std::string> names;
  for (const auto& server : grid.leaving_servers) names.insert(server.node);
  for (const auto& server : grid.servers) {
    if (server.status.state == node::protocol::server_state::activating) names.insert(server.node);
  }
  std::erase_if(names, [&](const std::string& name) {
    const auto* node = grid.activity.nodes.find(name);
    return node == nullptr || node->presence != locator::node_presence::responsive;
  });
  return names;
}

void ask_next_node(node_registry& nodes, const std::shared_ptr<node_search>& search) {
  if (search->remaining_nodes.empty()) return search->done(search->refusal);
  const std::string node = *search->remaining_nodes.begin();
  search->remaining_nodes.erase(node);
  nodes.send(node, search->registration, [&nodes, search](const deployment::request_outcome& outcome) {
    if (outcome) return search->done({});
    // If this replica is stopping or overloaded, give up.
    if (outcome.error().origin == deployment::failure_origin::replica) search->remaining_nodes.clear();
    ask_next_node(nodes, search);
  });
}

registration_done with_node_search(node::protocol::command registration, const std::string& only_node,
                                   const state_source& current, node_registry& nodes, registration_done done) {
  return [registration = std::move(registration), only_node, current, &nodes,
          done = std::move(done)](const registration_outcome& outcome) {
    if (outcome) return done(outcome);
    node_search search{registration, nodes_that_may_be_ahead(current()->nodes), outcome, done};
    std::erase_if(search.remaining_nodes, [&](const auto& node) { return !only_node.empty() && node != only_node; });
    ask_next_node(nodes, std::make_shared<node_search>(std::move(search)));
  };
}

}  // namespace

registration_done with_node_fallback(const adapter_registration& registration, const std::string& only_node,
                                     const state_source& current, node_registry& nodes, registration_done done) {
  // A null proxy unregisters the adapter. Such a request is not passed to the nodes: it may come from the server's old
  // process after a new one has started, and must not remove the new process's endpoints.
  if (registration.proxy.is_null()) return done;
  // The server id is empty, so the node looks for the server that has this adapter.
  return with_node_search(node::protocol::register_adapter{"", registration.adapter_id, registration.proxy}, only_node,
                          current, nodes, std::move(done));
}

registration_done with_node_fallback(const process_registration& registration, const std::string& only_node,
                                     const state_source& current, node_registry& nodes, registration_done done) {
  if (registration.process.is_null()) return done;
  return with_node_search(node::protocol::register_process{registration.server_id, registration.process}, only_node,
                          current, nodes, std::move(done));
}

}  // namespace muster::grid::registry
