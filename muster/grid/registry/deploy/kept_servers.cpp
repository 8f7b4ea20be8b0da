#include "muster/grid/registry/deploy/kept_servers.hpp"

#include <algorithm>

#include <IceGrid/Descriptor.h>

#include "muster/base/ascii.hpp"
#include "muster/grid/catalog/descriptor/plan.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"
#include "muster/grid/registry/deploy/protected_services.hpp"
#include "muster/grid/registry/deploy/server_steps.hpp"

namespace muster::grid::registry {
namespace {

/// Removes from the application the servers whose nodes are down, are drained or have a failing disk.
catalog::descriptor::contents without_unfit_nodes(const published_state& state,
                                                  catalog::descriptor::contents application) {
  const auto is_on_unfit_node = [&](const auto& entry) {
    return is_down(state, entry.node) || is_drained(state, entry.node) || has_failing_disk(state, entry.node);
  };
  std::erase_if(application.servers, is_on_unfit_node);
  std::erase_if(application.adapters, is_on_unfit_node);
  return application;
}

/// Whether the node still runs this server with a different plan.
bool keeps_other_version(const published_state& state, const node::protocol::missing_changes& report,
                         const catalog::descriptor::server_entry& server) {
  const auto kept = report.kept_fingerprints.find(server.id);
  const auto* node = state.nodes.nodes.find(server.node);
  if (kept == report.kept_fingerprints.end() || node == nullptr) return false;
  const auto plan = catalog::descriptor::make_plan(server, node->facts);
  return !plan || node::protocol::fingerprint_of(*plan) != kept->second;
}

/// How adding an application affects those of its servers that nodes are still running.
struct kept_server_changes {
  std::set<std::string> stopped;    ///< the servers that stop, permanently or for a restart
  std::set<std::string> restarted;  ///< the stopped servers that start again on the same node
};

kept_server_changes changes_of_kept_servers(const published_state& state, const std::string& name,
                                            const catalog::descriptor::contents& added) {
  kept_server_changes out;
  for (const auto& node : state.nodes.missing_changes) {
    for (const auto& [id, application] : node.value->kept_servers) {
      if (application != name) continue;
      const auto successor = std::ranges::find(added.servers, id, &catalog::descriptor::server_entry::id);
      const bool stays = successor != added.servers.end() && successor->node == node.id();
      if (stays && !keeps_other_version(state, *node.value, *successor)) continue;
      out.stopped.insert(id);
      if (stays) out.restarted.insert(id);
    }
  }
  return out;
}

}  // namespace

bool is_only_kept(const published_state& state, const std::string& application) {
  if (state.view.state.find_application(application) != nullptr) return false;
  for (const auto& node : state.nodes.missing_changes) {
    for (const auto& [server, owner] : node.value->kept_servers) {
      if (owner == application) return true;
    }
  }
  return false;
}

result<void> check_spares_kept_servers(const published_state& state, const IceGrid::ApplicationDescriptor& added,
                                       bool accepts_outage) {
  if (!is_only_kept(state, added.name)) return {};
  const auto contents = catalog::descriptor::expand_application(added);
  const auto changes = changes_of_kept_servers(state, added.name, contents);
  const auto wanted_services = protected_names_in(contents);
  const auto startable_services = protected_names_in(without_unfit_nodes(state, contents));
  auto services = protected_services_of(state, changes.stopped);
  // Do not protect a service that the new descriptor drops, or whose only server merely restarts on the same node. A
  // rollout allows such a restart too.
  std::erase_if(services, [&](const rollout::protected_service& service) {
    return !wanted_services.contains(in_lower_case(service.name)) ||
           (service.instances.size() == 1 && changes.restarted.contains(service.instances.front().server));
  });
  for (const auto& found : find_outages(services, {rollout::disruption::kind::removal, changes.stopped}, {})) {
    const auto cause =
        "this deployment differs from the application's servers that are still running, and " + to_string(found);
    if (!startable_services.contains(in_lower_case(found.service))) {
      return fail(errc::conflict,
                  "{}; the nodes for that service's new servers are down or drained, or have failing disks, so bring "
                  "one of them back, or deploy the version that is running",
                  cause);
    }
    if (accepts_outage) continue;
    return fail(errc::conflict,
                "{}; first deploy the version that is running, so that it can be updated one server at a time, or "
                "accept the outage with --allow-down",
                cause);
  }
  return {};
}

}  // namespace muster::grid::registry
