#include "muster/grid/registry/deploy/hidden_instances.hpp"

#include <map>
#include <set>
#include <vector>

#include <IceGrid/Descriptor.h>

#include "muster/grid/registry/state/admin_result.hpp"
#include "muster/grid/services/sources.hpp"

namespace muster::grid::registry {

std::optional<std::string> describe_hiding(const published_state& state,
                                           const catalog::descriptor::contents& application) {
  std::map<std::string_view, std::vector<const catalog::descriptor::adapter_entry*>> adapters_of;
  for (const auto& adapter : application.adapters) adapters_of[adapter.server].push_back(&adapter);
  services::claims claimed;
  std::set<std::string> ids;
  for (const auto& server : application.servers) {
    const auto* agent = state.services.find_host(server.node);
    for (const auto& one : services::instances_of(server, adapters_of[server.id], state.nodes, agent)) {
      ids.insert(one.id());
      claimed.count_id(*one.record, 1);
      if (state.services.claims.reserves_names) claimed.count_names(*one.record, 1);
    }
  }
  std::set<std::string> hidden;
  for (const auto& service : state.services.by_name) {
    const bool is_claimed = claimed.names.get(service.name) != nullptr;
    for (const auto& entry : service.value.instances) {
      const auto& one = entry.value;
      if (one.source != services::source::registered || one.verdict.status != catalog::health::passing) continue;
      if ((!is_claimed && !ids.contains(one.id())) || claimed.check(*one.record)) continue;
      hidden.insert(fmt::format("'{}' of service '{}' at {}", one.id(), service.value.name, one.address()));
    }
  }
  if (hidden.empty()) return std::nullopt;
  return fmt::format(
      "this deployment hides registered instances that are passing, even if its own servers fail to start: {}",
      join_truncated(std::vector<std::string>{hidden.begin(), hidden.end()}, ", "));
}

result<void> check_hides_nothing(const published_state& state, const IceGrid::ApplicationDescriptor& application,
                                 bool accepts_outage) {
  const auto hidden =
      accepts_outage ? std::nullopt : describe_hiding(state, catalog::descriptor::expand_application(application));
  if (!hidden) return {};
  return fail(errc::conflict, "{}; first test the program under another name, and then add --allow-down", *hidden);
}

}  // namespace muster::grid::registry
