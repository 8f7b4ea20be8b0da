#include "sim/nodes/checker.hpp"

#include <algorithm>

namespace muster::sim::nodes {
namespace {

using node_protocol::server_state;

// Empty if the server is as desired.
std::string_view flaw_of(const node_protocol::server_status& status, const desired_server& wanted,
                         const machine& host) {
  const auto files = host.directories().find(status.id);
  if (files == host.directories().end() || !files->second.installed) return "is not installed";
  const auto& plan = *files->second.installed;
  if (plan.executable != wanted.executable || setting_of(plan) != wanted.setting) return "has outdated files";
  if (status.is_enabled != files->second.is_enabled) {
    return "has an enabled flag that differs from the one in its directory";
  }

  const auto found = host.processes().find(status.id);
  if (found == host.processes().end()) {
    if (status.state != server_state::inactive) return "has no process, but is not inactive";
    if (status.is_enabled && wanted.activation == "always") {
      return "is not running, although its activation mode is 'always'";
    }
    // An operator may run a manual or disabled server outside the node, so the node accepts its endpoints without
    // having a process for it. A very late registration by a process that has ended looks the same, and is accepted
    // too. So endpoints without a process are a flaw only for an enabled server that starts on demand.
    return status.is_enabled && status.starts_on_demand && !status.adapters.empty() ? "has endpoints but no process"
                                                                                    : "";
  }
  const auto& process = found->second;
  if (status.state != server_state::active || status.pid != process.pid) return "has a process, but is not active";
  if (process.executable != wanted.executable) return "runs an outdated program";
  if (process.setting != wanted.setting) return "runs with outdated properties";
  if (status.adapters.size() != 1 || status.adapters.front().proxy != proxy_at(process.pid)) {
    return "has the endpoints of another process";
  }
  return {};
}

bool shows(const deployment::grid_state& seen, const node_protocol::server_status& status) {
  const auto* server = seen.servers.find(status.id);
  if (server == nullptr || server->status != status) return false;
  const auto* adapter = seen.activity.adapters.find(status.id);
  if (!status.is_enabled || status.adapters.empty()) return adapter == nullptr;
  return adapter != nullptr && std::ranges::equal(adapter->proxy(), status.adapters.front().proxy.content());
}

result<void> check_node(const node& checked, const grid& all) {
  const auto& name = checked.host().name();
  if (checked.core() == nullptr) return fail(errc::conflict, "{} is not running", name);
  if (checked.has_unanswered_requests()) return fail(errc::conflict, "{} has left a request without a reply", name);
  const auto statuses = checked.core()->statuses();
  const auto& desired = all.committed.desired();
  const auto wanted_here = std::ranges::count(desired, name, [](const auto& server) { return server.second.node; });
  if (std::ssize(statuses) != wanted_here) {
    return fail(errc::conflict, "{} has {} servers instead of {}", name, statuses.size(), wanted_here);
  }
  for (const auto& status : statuses) {
    const auto wanted = desired.find(status.id);
    const bool is_wanted = wanted != desired.end() && wanted->second.node == name;
    const auto flaw = is_wanted ? flaw_of(status, wanted->second, checked.host()) : "does not belong there";
    if (!flaw.empty()) return fail(errc::conflict, "server {} on {} {}", status.id, name, flaw);
    for (const auto& viewer : all.replicas) {
      if (!shows(viewer.grid_state(), status)) {
        return fail(errc::conflict, "{} has an incorrect view of {}", viewer.name(), status.id);
      }
    }
  }
  for (const auto& [server, process] : checked.host().processes()) {
    if (!desired.contains(server) || desired.at(server).node != name) {
      return fail(errc::conflict, "{} still has a process of {}", name, server);
    }
  }
  return {};
}

}  // namespace

result<void> check_converged(const grid& all) {
  for (const auto& checked : all.nodes) {
    if (auto verdict = check_node(checked, all); !verdict) return verdict;
  }
  for (const auto& viewer : all.replicas) {
    if (viewer.has_open_calls()) return fail(errc::conflict, "{} has left a call without an answer", viewer.name());
    const auto& seen = viewer.grid_state();
    if (seen.nodes.size() != all.nodes.size() || seen.servers.size() != all.committed.desired().size() ||
        !seen.leaving_servers.empty()) {
      return fail(errc::conflict, "{} has an incorrect view of the nodes", viewer.name());
    }
  }
  return {};
}

}  // namespace muster::sim::nodes
