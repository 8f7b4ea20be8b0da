#include "apps/daemons/daemon_certificate.hpp"

#include <algorithm>

#include "muster/config/number_text.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/ice/base/tls_plugin.hpp"

namespace muster::apps {
namespace {

bool has_tls_adapter(const config::property_map& properties, std::string_view prefix) {
  return std::ranges::any_of(properties, [&](const auto& property) {
    return property.first.starts_with(prefix) && property.first.ends_with(".Endpoints") &&
           std::ranges::any_of(grid::daemon::resolved_endpoints(properties, property.second),
                               &config::endpoint_text::is_encrypted);
  });
}

bool has_tls_locator(const config::property_map& properties) {
  return ice::has_secure_endpoint(config::value_of(properties, "Ice.Default.Locator"));
}

/// Returns the certificate requirements that all daemons share. They are weaker without Muster.Tls.RequireRoles,
/// because such a grid may use separate CAs for servers and clients, or may not verify clients at all.
net::certificate_needs needs_of_any_daemon(const config::property_map& properties) {
  const auto number = [&](std::string_view name) { return config::parse_integer(config::value_of(properties, name)); };
  const bool has_roles = number("Muster.Tls.RequireRoles").value_or(0) > 0;
  return {.as_server = has_tls_adapter(properties, "Ice.Admin."),
          .as_client = has_roles || (has_tls_locator(properties) && number("IceSSL.VerifyPeer").value_or(2) != 0),
          .trusted_by_own_cas = has_roles};
}

}  // namespace

bool ice_uses_tls(const config::property_map& properties) {
  return has_tls_adapter(properties, /*prefix=*/"") || has_tls_locator(properties);
}

net::certificate_needs certificate_needs_of(const grid::daemon::registry_settings& settings,
                                            const config::property_map& properties) {
  auto needs = needs_of_any_daemon(properties);
  needs.as_server |= has_tls_adapter(properties, "IceGrid.Registry.") || (settings.http && settings.http->uses_tls);
  return needs;
}

net::certificate_needs certificate_needs_of(const grid::daemon::node_settings& settings,
                                            const config::property_map& properties) {
  // `IceGrid.Node.Endpoints` needs no server certificate, because a node does not listen there. The replicas use the
  // connections that the node opens.
  auto needs =
      settings.registry ? certificate_needs_of(*settings.registry, properties) : needs_of_any_daemon(properties);
  needs.as_server |= settings.agent && settings.agent->https;
  return needs;
}

grid::node::protocol::certificate_warning to_warning(const cluster::certificate_status& status) {
  using enum cluster::certificate_status::verdict;
  if (status.found == valid) return {};
  using fault = grid::node::protocol::certificate_fault;
  const auto if_not_expiring = status.found == lapsed ? fault::lapsed : fault::unusable;
  return {
      status.found == expiring ? fault::expiring : if_not_expiring,
      status.message +
          "; then reload the daemon if it is an agent or a node, or restart it if it is a registry with Ice over TLS"};
}

}  // namespace muster::apps
