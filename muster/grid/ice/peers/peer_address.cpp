#include "muster/grid/ice/peers/peer_address.hpp"

#include <fmt/format.h>

#include "muster/config/ip_network.hpp"
#include "muster/grid/registry/probes/own_machine.hpp"

namespace muster::grid::ice {

bool peer_address::is_own() const {
  const auto address = config::parse_ip_address(host);
  return address && registry::probes::own_machine()->has(*address);
}

std::string peer_address::text() const {
  return name.empty() || host.empty() ? listed : fmt::format("{} ({})", listed, host);
}

std::vector<std::string> own_addresses() {
  std::vector<std::string> out;
  for (const auto machine = registry::probes::own_machine(); const auto& address : machine->addresses)
    out.push_back(config::to_text(address));
  return out;
}

peer_address address_of(const Ice::EndpointPtr& endpoint) {
  const auto ip = ip_layer_of(endpoint);
  return {.listed = endpoint->toString(), .host = ip ? ip->host : "", .port = ip ? ip->port : 0, .endpoint = endpoint};
}

std::set<std::string> hosts_of(const Ice::ObjectPrx& proxy) {
  std::set<std::string> out;
  for (const auto& endpoint : proxy.ice_getEndpoints()) {
    if (const auto ip = ip_layer_of(endpoint)) out.insert(ip->host);
  }
  return out;
}

std::string peer_key_of(const Ice::ObjectPrx& proxy) {
  std::string key;
  for (const auto& endpoint : proxy.ice_timeout(-1)->ice_getEndpoints()) key += endpoint->toString() + ':';
  return key;
}

std::shared_ptr<Ice::IPEndpointInfo> ip_layer_of(const Ice::EndpointPtr& endpoint) {
  auto layer = endpoint->getInfo();
  while (layer->underlying) layer = layer->underlying;
  return std::dynamic_pointer_cast<Ice::IPEndpointInfo>(layer);
}

Ice::EndpointPtr with_host(const Ice::Communicator& communicator, const Ice::EndpointPtr& endpoint,
                           const std::string& host) {
  // Append a second -h option, because Ice uses the last one.
  const auto option = ip_layer_of(endpoint) ? fmt::format(R"( -h "{}")", host) : "";
  return communicator.stringToProxy("any:" + endpoint->toString() + option)->ice_getEndpoints().front();
}

}  // namespace muster::grid::ice
