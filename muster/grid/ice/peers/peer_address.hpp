#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include <Ice/Communicator.h>
#include <Ice/Proxy.h>

namespace muster::grid::ice {

/// One address at which a peer may listen: an endpoint of its proxy, after the host name has been resolved.
struct peer_address {
  std::string listed{};  ///< the text of the endpoint in the proxy
  std::string name{};    ///< the host name that was looked up, if any
  std::string host{};    ///< the resolved address or the listed host; empty if the DNS lookup failed
  int port{0};
  /// The endpoint to connect to, with `host` as its host. Null if Ice must locate the object itself, for example
  /// because it is in this process.
  Ice::EndpointPtr endpoint{};
  bool is_remembered{false};  ///< DNS has not confirmed `host`, which is one of the name's last addresses

  [[nodiscard]] bool is_unresolved() const noexcept { return host.empty() && !name.empty(); }
  [[nodiscard]] bool is_secure() const { return endpoint && endpoint->getInfo()->secure(); }
  [[nodiscard]] bool is_ipv6() const noexcept { return host.contains(':'); }
  /// Whether the address belongs to this machine.
  [[nodiscard]] bool is_own() const;
  /// The address as text for messages, for example "tcp -h registry.example.org -p 4061 -t 60000 (10.0.0.1)".
  [[nodiscard]] std::string text() const;
};

/// The addresses of all interfaces of this machine.
[[nodiscard]] std::vector<std::string> own_addresses();

/// Converts an endpoint without a DNS lookup, so the result's `host` may be a name.
[[nodiscard]] peer_address address_of(const Ice::EndpointPtr& endpoint);
[[nodiscard]] std::set<std::string> hosts_of(const Ice::ObjectPrx& proxy);
/// Identifies a peer by its endpoints. It leaves out their timeouts, which differ between the proxies for one peer.
[[nodiscard]] std::string peer_key_of(const Ice::ObjectPrx& proxy);

/// The endpoint's IP layer. Null for a transport without one, such as Bluetooth.
[[nodiscard]] std::shared_ptr<Ice::IPEndpointInfo> ip_layer_of(const Ice::EndpointPtr& endpoint);
/// A copy of the endpoint with another host.
[[nodiscard]] Ice::EndpointPtr with_host(const Ice::Communicator& communicator, const Ice::EndpointPtr& endpoint,
                                         const std::string& host);

}  // namespace muster::grid::ice
