#include "muster/grid/registry/state/published_state.hpp"

#include <algorithm>
#include <map>

namespace muster::grid::registry {

std::set<std::string> replica_list::last_choices() const {
  std::multimap<std::ptrdiff_t, std::string> by_failures;
  for (const auto& one : replicas) {
    const auto has_failed = [&](const replica_report& caller) {
      return caller.unreachable.contains(one.published.name);
    };
    if (!one.published.is_master) by_failures.emplace(std::ranges::count_if(replicas, has_failed), one.published.name);
  }
  std::set<std::string> out;
  for (const auto& [failures, name] : by_failures) {
    if (failures > by_failures.begin()->first) out.insert(name);
  }
  return out;
}

namespace {

std::string client_address_of(const replica_report* replica) {
  const auto endpoints =
      replica != nullptr ? ip_endpoints_of(replica->published.client.view()) : std::vector<catalog::ip_endpoint>{};
  if (endpoints.empty()) return "";
  return catalog::authority_of(endpoints.front().host, static_cast<std::uint16_t>(endpoints.front().port));
}

}  // namespace

services::snapshot snapshot_of(const published_state& state) {
  services::snapshot out{.services = state.services,
                         .local = {.instances = state.view.state.services().instances},
                         .knows_master = !state.master_name.empty(),
                         .leader = client_address_of(state.replicas->find(state.master_name))};
  for (const auto& replica : state.replicas->replicas) out.peers.push_back(client_address_of(&replica));
  return out;
}

}  // namespace muster::grid::registry
