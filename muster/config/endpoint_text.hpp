#pragma once

#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::config {

/// The transport, host and port of an Ice endpoint such as `tcp -h host -p 4061`. Parsing checks only the syntax. Ice
/// reports an unknown host or a busy port later, when it opens the endpoint.
struct endpoint_text {
  std::string transport;            ///< tcp, ssl, ws, wss, udp, bt, bts or default
  std::optional<std::string> host;  ///< -h; without it, Ice uses Ice.Default.Host, or else all interfaces
  std::string port;                 ///< -p, as digits without sign or leading zeros; empty if not given

  /// Whether the host is a name or address of the loopback interface.
  [[nodiscard]] bool is_loopback() const;
  [[nodiscard]] bool is_encrypted() const { return transport == "ssl" || transport == "wss" || transport == "bts"; }
};

inline constexpr std::array<std::string_view, 8> all_transports{"tcp", "ssl", "ws",  "wss",
                                                                "udp", "bt",  "bts", "default"};
/// The transports that the nodes of a cluster may use. A daemon's Ice.Default.Protocol must also be one of them.
inline constexpr std::array<std::string_view, 4> cluster_transports{"tcp", "ssl", "ws", "wss"};

/// Reads one or more endpoints, such as `tcp -h host -p 4061:ssl -p 4062`. Only the given transports are allowed.
/// Fails with `invalid_argument` and a message that names the invalid part and says what is allowed.
[[nodiscard]] result<std::vector<endpoint_text>> parse_endpoints(
    std::string_view text, std::span<const std::string_view> transports = all_transports);

/// The parts of a stringified proxy: `category/name -f facet -t @ adapter` or `category/name:endpoints`.
struct proxy_text {
  std::string category;
  std::string name;
  std::string adapter_id;
  std::vector<endpoint_text> endpoints;
};

/// Parses a stringified Ice proxy. Fails with `invalid_argument` and a message that names the invalid part and says
/// what is allowed.
[[nodiscard]] result<proxy_text> parse_proxy(std::string_view text);

}  // namespace muster::config
