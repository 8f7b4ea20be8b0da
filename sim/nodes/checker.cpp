#include "sim/nodes/checker.hpp"

#include <algorithm>

namespace muster::sim::nodes {
namespace {

using grid::node::protocol::server_state;

// Empty if the server is as desired. `setting` is the value of the server's property "Setting", which the simulation
// changes to test updates of properties.
std::string_view problem_of(const grid::node::protocol::server_status& status, const desired_server& desired,
                            const machine& host) {
  const auto files = host.directories().find(status.id);
  if (files == host.directories().end() || !files->second.installed_plan) return "is not installed";
  const auto& plan = *files->second.installed_plan;
  if (plan.executable != desired.executable || setting_of(plan) != desired.setting) return "has outdated files";
  if (status.is_enabled != files->second.is_enabled) {
    return "has an enabled flag that differs from the one in its directory";
  }

  const auto found = host.processes().find(status.id);
  if (found == host.processes().end()) {
    if (status.state != server_state::inactive) return "has no process, but is not inactive";
    if (status.is_enabled && desired.activation == "always") {
      return "is not running, although its activation mode is 'always'";
    }
    // A manual or disabled server may have endpoints but no process. The node accepts its registration, because an
    // operator may have started the server by hand. In this simulation, such a registration is a delayed one from a
    // process that has ended.
    return status.is_enabled && status.starts_on_demand && !status.adapters.empty() ? "has endpoints but no process"
                                                                                    : "";
  }
  const auto& process = found->second;
  if (status.state != server_state::active || status.pid != process.pid) return "has a process, but is not active";
  if (process.executable != desired.executable) return "runs an outdated program";
  if (process.setting != desired.setting) return "runs with outdated properties";
  if (status.adapters.size() != 1 || status.adapters.front().proxy != proxy_at(process.pid)) {
    return "has the endpoints of another process";
  }
  return {};
}

bool view_matches(const grid::deployment::grid_state& view, const grid::node::protocol::server_status& status) {
  const auto* server = view.servers.find(status.id);
  if (server == nullptr || server->status != status) return false;
  const auto* adapter = view.activity.adapters.find(status.id);  // a simulated server's adapter has the server's id
  if (!status.is_enabled || status.adapters.empty()) return adapter == nullptr;
  return adapter != nullptr && std::ranges::equal(adapter->proxy(), status.adapters.front().proxy.content());
}

result<void> check_node(const node& sim_node, const simulated_grid& sim) {
  const auto& name = sim_node.host().name();
  if (sim_node.core() == nullptr) return fail(errc::conflict, "{} is not running", name);
  if (sim_node.has_hanging_files()) return fail(errc::conflict, "{} has files that still hang", name);
  if (sim_node.has_unanswered_requests()) return fail(errc::conflict, "{} has left a request without a reply", name);
  const auto statuses = sim_node.core()->statuses();
  const auto& desired = sim.catalog_history.desired();
  const auto desired_count = std::ranges::count(desired, name, [](const auto& server) { return server.second.node; });
  if (std::ssize(statuses) != desired_count) {
    return fail(errc::conflict, "{} has {} servers instead of {}", name, statuses.size(), desired_count);
  }
  for (const auto& status : statuses) {
    const auto found = desired.find(status.id);
    const bool is_desired = found != desired.end() && found->second.node == name;
    const auto problem = is_desired ? problem_of(status, found->second, sim_node.host()) : "does not belong there";
    if (!problem.empty()) return fail(errc::conflict, "server {} on {} {}", status.id, name, problem);
    for (const auto& sim_replica : sim.replicas) {
      if (!view_matches(sim_replica.grid_state(), status)) {
        return fail(errc::conflict, "{} has an incorrect view of {}", sim_replica.name(), status.id);
      }
    }
  }
  for (const auto& [server, process] : sim_node.host().processes()) {
    if (!desired.contains(server) || desired.at(server).node != name) {
      return fail(errc::conflict, "{} still has a process of {}", name, server);
    }
  }
  return {};
}

}  // namespace

result<void> check_converged(const simulated_grid& sim) {
  for (const auto& sim_node : sim.nodes) {
    if (auto outcome = check_node(sim_node, sim); !outcome) return outcome;
  }
  for (const auto& sim_replica : sim.replicas) {
    if (sim_replica.has_open_calls()) {
      return fail(errc::conflict, "{} has left a call without an answer", sim_replica.name());
    }
    const auto& view = sim_replica.grid_state();
    if (view.nodes.size() != sim.nodes.size() || view.servers.size() != sim.catalog_history.desired().size() ||
        !view.leaving_servers.empty()) {
      return fail(errc::conflict, "{} has an incorrect view of the nodes", sim_replica.name());
    }
  }
  return {};
}

}  // namespace muster::sim::nodes
