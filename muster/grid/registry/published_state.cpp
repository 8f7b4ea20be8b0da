#include "muster/grid/registry/published_state.hpp"

namespace muster::registry {
namespace {

std::string client_address_of(const replica_endpoints* replica) {
  const auto endpoints =
      replica != nullptr ? ip_endpoints_of(replica->published.client.view()) : std::vector<catalog::ip_endpoint>{};
  if (endpoints.empty()) return "";
  return catalog::authority_of(endpoints.front().host, static_cast<std::uint16_t>(endpoints.front().port));
}

}  // namespace

services::picture picture_of(const published_state& state) {
  services::picture out{.services = state.services,
                        .local = {.instances = state.view.state.services().instances},
                        .knows_master = !state.master_name.empty(),
                        .leader = client_address_of(state.replicas->find(state.master_name))};
  for (const auto& replica : state.replicas->replicas) out.peers.push_back(client_address_of(&replica));
  return out;
}

}  // namespace muster::registry
