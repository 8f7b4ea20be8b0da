#pragma once

#include <string>
#include <string_view>

#include "muster/base/result.hpp"

namespace muster::net {

/// A node's address in canonical form: Ice endpoints with only transport, host and port, separated by ':'. For example
/// `tcp -h 10.0.0.1 -p 4070`.
struct cluster_address {
  std::string text;
  bool is_encrypted{false};
};

/// Parses endpoints in Ice's syntax, and drops all options except host and port. Either all endpoints must use TLS
/// (ssl, wss) or none (tcp, ws). Each needs a port, and a host that is not a wildcard. Fails with `invalid_argument`
/// otherwise.
[[nodiscard]] result<cluster_address> parse_cluster_address(std::string_view endpoints);

/// Like the overload above, but uses `default_port` for endpoints without a port.
[[nodiscard]] result<cluster_address> parse_cluster_address(std::string_view endpoints, std::string_view default_port);

/// Formats one endpoint in canonical form.
[[nodiscard]] std::string format_endpoint(std::string_view transport, std::string_view host, std::string_view port);

/// Turns `host:port` or `[IPv6 address]:port` into an endpoint of `transport`. Returns any other text unchanged.
[[nodiscard]] std::string expand_host_and_port(std::string_view address, std::string_view transport);

/// Whether a socket at this host listens at all addresses of the machine.
[[nodiscard]] bool is_wildcard(std::string_view host) noexcept;
[[nodiscard]] inline bool is_websocket(std::string_view transport) noexcept { return transport.starts_with("ws"); }
/// Whether one of the endpoints is ws or wss.
[[nodiscard]] bool has_websocket(std::string_view endpoints);

}  // namespace muster::net
