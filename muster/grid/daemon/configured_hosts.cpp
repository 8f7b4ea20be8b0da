#include "muster/grid/daemon/configured_hosts.hpp"

#include <string>
#include <string_view>
#include <utility>

#include "muster/config/endpoint_text.hpp"
#include "muster/os/host_addresses.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::grid::daemon {
namespace {

result<void> check_host(std::string_view property, std::string_view value, const std::string& host) {
  if (os::is_numeric_host(host)) {
    if (os::may_be_own_address(host)) return {};
    return fail(errc::invalid_argument,
                "{}={}: {} is not an address of this machine; use an address or a name of this machine", property,
                value, host);
  }
  const auto addresses = os::addresses_of(host);
  if (addresses) return {};
  return fail(errc::invalid_argument, "{}={}: {}; use an address or a name of this machine", property, value,
              addresses.error().message);
}

result<void> check_endpoints(std::string_view property, const std::string& endpoints) {
  if (endpoints.empty()) return {};
  const auto parsed = config::parse_endpoints(endpoints);
  if (!parsed) return fail(parsed.error());
  for (const auto& endpoint : *parsed) {
    // Without a host, or with "*", the endpoint listens on all interfaces.
    if (!endpoint.host || endpoint.host->empty() || *endpoint.host == "*") continue;
    if (auto checked = check_host(property, endpoints, *endpoint.host); !checked) return checked;
  }
  return {};
}

result<void> check_discovery_hosts(const discovery_settings& discovery) {
  if (!os::is_numeric_host(discovery.address)) {
    return fail(errc::invalid_argument,
                "IceGrid.Registry.Discovery.Address={}: expected the IPv4 or IPv6 address of a multicast group, such "
                "as 239.255.0.1 or ff15::1",
                discovery.address);
  }
  if (!discovery.enabled) return {};
  const auto parsed = config::parse_endpoints(discovery.endpoints);
  if (!parsed) return fail(parsed.error());
  for (const auto& endpoint : *parsed) {
    // Skip numeric hosts: here they are multicast addresses, which belong to no machine.
    if (!endpoint.host || os::is_numeric_host(*endpoint.host)) continue;
    if (auto checked = check_host("IceGrid.Registry.Discovery.Endpoints", discovery.endpoints, *endpoint.host);
        !checked) {
      return checked;
    }
  }
  return {};
}

}  // namespace

result<void> check_hosts(const registry_settings& settings) {
  const auto& configured = settings.endpoints;
  for (const auto& [property, endpoints] : {
           std::pair<std::string_view, const std::string&>{"IceGrid.Registry.Client.Endpoints", configured.client},
           {"IceGrid.Registry.Server.Endpoints", configured.server},
           {"IceGrid.Registry.Internal.Endpoints", configured.internal},
           {"IceGrid.Registry.SessionManager.Endpoints", configured.session_manager},
           {"IceGrid.Registry.AdminSessionManager.Endpoints", configured.admin_session_manager},
       }) {
    if (auto checked = check_endpoints(property, endpoints); !checked) return checked;
  }
  if (auto checked = check_discovery_hosts(settings.discovery); !checked) return checked;
  if (!settings.http) return {};
  return check_host("Muster.Registry.Http.Endpoint", fmt::format("{}:{}", settings.http->host, settings.http->port),
                    settings.http->host);
}

}  // namespace muster::grid::daemon
