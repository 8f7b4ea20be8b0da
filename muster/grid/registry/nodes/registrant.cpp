#include "muster/grid/registry/nodes/registrant.hpp"

#include <algorithm>

#include "muster/config/ip_network.hpp"
#include "muster/grid/catalog/descriptor/plan.hpp"
#include "muster/grid/node/configuration.hpp"

namespace muster::grid::registry {
namespace {

bool has_host(const catalog::encoded_proxy& proxy, const std::string& host) {
  const auto wanted = config::parse_ip_address(host);
  return wanted && std::ranges::any_of(ip_endpoints_of(proxy.view()), [&](const catalog::ip_endpoint& endpoint) {
           return config::parse_ip_address(endpoint.host) == wanted;
         });
}

/// Whether the server is configured to use its agent's local locator, and so has no reason to call a replica.
bool registers_at_agent(const catalog::descriptor::server_entry& server, const published_state& state) {
  const auto* node = state.nodes.nodes.find(server.node);
  const auto* host = state.services.find_host(server.node);
  if (node == nullptr || host == nullptr || host->role == catalog::host_role::external) return false;
  const auto plan = catalog::descriptor::make_plan(server, node->facts, state.nodes.owner_of(server.id));
  return plan && node::uses_local_locator(*plan, {.local_locator = "the agent's"});
}

/// Whether the caller at `host` could be the server itself, running in a container. Such a server may call from any
/// address. So any host may make the first registration, but later ones must come from a host of the registered
/// endpoints.
bool may_be_container(const std::string& host, const catalog::descriptor::server_entry& server,
                      const std::string& adapter, const published_state& state) {
  if (registers_at_agent(server, state)) return false;
  const auto* reported = state.nodes.servers.find(server.id);
  if (reported == nullptr) return true;
  const auto& status = reported->status;
  if (adapter.empty()) return status.state != node::protocol::server_state::active;
  const auto active = std::ranges::find(status.adapters, adapter, &node::protocol::active_adapter::id);
  return active == status.adapters.end() || has_host(active->proxy, host);
}

}  // namespace

bool is_machine(const registrant& caller, const trust::machine_table& machines) { return machines.has(caller.name); }

registration_outcome may_speak_for(const registrant& caller, const catalog::descriptor::server_entry& server,
                                   const std::string& adapter, const published_state& state,
                                   const trust::machine_table& machines) {
  if (caller.name == server.node) return {};
  const auto host = config::without_port(caller.address);
  const bool is_on_node = !caller.is_other_user && !host.empty() && host == machines.get(server.node).node_host;
  if (!is_machine(caller, machines) &&
      (caller.name == server.id || is_on_node || may_be_container(host, server, adapter, state))) {
    return {};
  }
  if (caller.is_other_user) {
    return std::unexpected<registration_refusal>{
        {registration_failure::unavailable,
         fmt::format("only the processes of server '{}' may change its registration, through their agent", server.id)}};
  }
  return std::unexpected<registration_refusal>{
      {registration_failure::unavailable,
       fmt::format("server '{0}' runs on node '{1}', so {2} at {3} may not change its registration; that needs a "
                   "certificate named '{0}' or '{1}'",
                   server.id, server.node,
                   caller.name.empty() ? "a caller without a certificate name" : "'" + caller.name + "'",
                   caller.address)}};
}

}  // namespace muster::grid::registry
