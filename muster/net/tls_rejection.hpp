#pragma once

#include <string_view>

#include "muster/base/format.hpp"
#include "muster/base/result.hpp"

/// The errors of a handshake in which one node has rejected the other's certificate. Both transports use them.
namespace muster::net {

[[nodiscard]] inline error peer_certificate_rejected(std::string_view cause) {
  return {errc::permission_denied,
          fmt::format("the peer's certificate is refused: {}; give that node a valid certificate from a CA that this "
                      "node trusts, or stop that node",
                      cause)};
}

[[nodiscard]] inline error own_certificate_rejected(std::string_view cause) {
  return {errc::permission_denied,
          fmt::format("the peer rejects this node's certificate: {}; give this node a valid certificate from a CA that "
                      "the peer trusts, or stop the peer",
                      cause)};
}

/// The cause to report if the peer closes right after the handshake. That is how IceSSL rejects a client's certificate:
/// it sends no TLS alert.
inline constexpr std::string_view closed_after_handshake = "it closes the connection after the TLS handshake";

/// Whether a peer that sends this TLS alert has rejected our certificate.
[[nodiscard]] bool is_certificate_alert(int alert) noexcept;

}  // namespace muster::net
