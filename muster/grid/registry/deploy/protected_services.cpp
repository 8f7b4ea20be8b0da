#include "muster/grid/registry/deploy/protected_services.hpp"

#include <IceGrid/Descriptor.h>

#include "muster/base/ascii.hpp"
#include "muster/grid/catalog/descriptor/plan.hpp"
#include "muster/grid/registry/deploy/server_steps.hpp"

namespace muster::grid::registry {
namespace {

using instance_state = rollout::availability;

/// Returns the node's latest report about a server, or null. Also finds a server that still runs although the database
/// lacks it.
const deployment::reported_server* report_of(const published_state& state, const std::string& id) {
  const bool is_deployed = state.view.state.find_server(id) != nullptr;
  return (is_deployed ? state.nodes.servers : state.nodes.leaving_servers).find(id);
}

/// Builds a rollout's view of one server. `judged` is the availability that the server's service or replica group
/// shows; the node's latest report about the server can override it.
rollout::instance instance_for(const published_state& state, const std::string& id, const std::string& node,
                               instance_state judged) {
  const auto unavailable = [&](std::string reason) {
    return rollout::instance{id, instance_state::unavailable, std::move(reason)};
  };
  if (state.nodes.is_awaited(node)) {
    return {id, instance_state::starting, fmt::format("is on node '{}', which is reconnecting", node)};
  }
  if (is_down(state, node)) return unavailable(fmt::format("is on node '{}', which is down", node));
  if (is_drained(state, node)) return unavailable(fmt::format("is on node '{}', which is drained", node));
  const auto* reported = report_of(state, id);
  if (reported == nullptr) return unavailable("is not installed");
  const auto& condition = reported->status.condition;
  if (!reported->status.is_enabled) return unavailable("is disabled");
  if (!condition.check_failure.empty()) return unavailable("fails its check");
  if (judged == instance_state::unavailable) return unavailable("is stopped or has failed");
  if (condition.is_withdrawn && (judged == instance_state::available || serves(state, id))) {
    return {id, instance_state::withdrawn, "is being restarted"};
  }
  if (judged == instance_state::available) return {id, judged};
  const auto* deployed = state.view.state.find_server(id);
  const bool starts_by_itself = deployed != nullptr && deployed->entry.server->activation == "always";
  const bool is_idle = reported->status.state == node::protocol::server_state::inactive && !starts_by_itself;
  return is_idle ? rollout::instance{id, instance_state::idle, "is not running"}
                 : rollout::instance{id, judged, "is starting"};
}

instance_state availability_of(const published_state& state, const catalog::descriptor::adapter_entry& member) {
  if (state.view.state.find_server(member.server) == nullptr) {
    const auto* kept = report_of(state, member.server);
    const bool is_active = kept != nullptr && kept->status.state == node::protocol::server_state::active;
    return is_active ? instance_state::available : instance_state::unavailable;
  }
  if (!services::problems::blocker_of(member, state.view.state, state.nodes).empty()) {
    return instance_state::unavailable;
  }
  const auto& server = state.view.state.find_server(member.server)->entry;
  const bool starts_on_demand =
      server.server->activation == "on-demand" || catalog::descriptor::has_session_activation(server);
  return starts_on_demand || serves(state, server.id) ? instance_state::available : instance_state::starting;
}

/// Converts an instance's health to its availability. An idle instance counts as available only if a DNS query can
/// start it: unlike a locate request, a DNS query waits only for a server that it starts itself.
instance_state availability_of(const services::verdict& judged) {
  if (judged.status != catalog::health::critical || (judged.is_idle && judged.can_wake)) {
    return instance_state::available;
  }
  return judged.is_idle ? instance_state::starting : instance_state::unavailable;
}

rollout::protected_service to_protected(const published_state& state, const catalog::replica_group& group) {
  rollout::protected_service out{group.name};
  for (const auto& member : group.deployed_members) {
    const auto& adapter = member.entry;
    out.instances.push_back(instance_for(state, adapter.server, adapter.node, availability_of(state, adapter)));
  }
  return out;
}

rollout::protected_service to_protected(const published_state& state, const services::service& deployed) {
  rollout::protected_service out{deployed.name};
  for (const auto& entry : deployed.instances) {
    const auto& one = entry.value;
    const auto judged = availability_of(one.verdict);
    // Read the host's own health checks too, because the health status of an instance that is idle or was taken out of
    // service discovery does not reflect them.
    const auto* host_check = one.host ? catalog::worst_of(one.host->checks) : nullptr;
    auto& added =
        out.instances.emplace_back(one.server.empty() ? rollout::instance{.state = judged, .reason = "fails its check"}
                                                      : instance_for(state, one.server, one.node, judged));
    if (host_check != nullptr && host_check->last.status == catalog::health::critical && !is_down(state, one.node) &&
        !is_drained(state, one.node)) {
      added = {one.server, instance_state::unavailable, "is on a node that is in maintenance or fails a check"};
    }
  }
  return out;
}

}  // namespace

std::vector<rollout::protected_service> protected_services_of(const published_state& state,
                                                              const std::set<std::string>& servers) {
  const auto& stored = state.client_view().state;
  std::set<std::string> applications;
  std::set<std::string> service_names;
  for (const auto& id : servers) {
    const auto* deployed = stored.find_server(id);
    if (deployed == nullptr) continue;
    applications.emplace(deployed->application->text());
    service_names.insert(in_lower_case(service_name_of(deployed->entry)));
  }
  std::set<std::string> group_names;
  for (const auto& name : applications) {
    for (const auto& adapter : stored.find_application(name)->owned->adapters) {
      if (servers.contains(adapter.server)) group_names.insert(adapter.replica_group);
    }
  }
  std::vector<rollout::protected_service> out;
  for (const auto& name : group_names) {
    if (const auto* group = stored.find_replica_group(name)) out.push_back(to_protected(state, *group));
  }
  for (const auto& name : service_names) {
    if (const auto* deployed = state.services.find(name)) out.push_back(to_protected(state, *deployed));
  }
  return out;
}

std::set<std::string> protected_names_in(const catalog::descriptor::contents& application) {
  std::set<std::string> names;
  for (const auto& server : application.servers) names.insert(in_lower_case(service_name_of(server)));
  for (const auto& adapter : application.adapters) names.insert(in_lower_case(adapter.replica_group));
  names.erase("");
  return names;
}

}  // namespace muster::grid::registry
