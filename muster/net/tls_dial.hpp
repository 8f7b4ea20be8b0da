#pragma once

#include <atomic>
#include <memory>
#include <string>

struct ssl_ctx_st;
struct ssl_st;

namespace muster::net {

/// The host that the peer's certificate must name, if IceSSL checks host names.
struct expected_host {
  std::string name{};      ///< if empty, the certificate must name the numeric address
  bool sends_name{false};  ///< whether to send `name` as the server name indication (SNI)

  friend bool operator==(const expected_host&, const expected_host&) = default;
};

/// Hooks into the handshakes that IceSSL makes with one numeric address, through a callback of OpenSSL. It fills two
/// gaps in IceSSL's interface:
///
/// - IceSSL compares a certificate with the host in the endpoint, but that host has already been resolved to an IP
///   address. The callback puts the configured name in its place. OpenSSL still does the checking.
/// - IceSSL refuses a caller's certificate by closing the connection after the handshake, and the caller sees only a
///   lost connection. Counting the finished handshakes distinguishes this from a port forwarder whose target is down.
struct tls_dial {
  expected_host host;
  std::atomic<unsigned> finished_handshakes{0};
  std::atomic<unsigned> certificate_alerts{0};  ///< counts TLS alerts with which the peer rejected our certificate
};

/// Registers a `tls_dial` for this address and port until the result is destroyed. Callers that expect the same host
/// share one. Returns null while the address is being dialled for another host. Thread-safe.
[[nodiscard]] std::shared_ptr<const tls_dial> begin_tls_dial(const std::string& address, int port,
                                                             const expected_host& host);

/// Lets `tls_dial` observe the context's handshakes, by setting OpenSSL's info callback unless one is set already. Call
/// it before the context has connections.
void enable_tls_dials(ssl_ctx_st& context);

/// OpenSSL's info callback for `tls_dial`. A context has only one info callback, so a replacement must call this one.
void follow_tls_dial(const ssl_st* connection, int step, int value);

}  // namespace muster::net
