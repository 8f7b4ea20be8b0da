#pragma once

#include <atomic>
#include <memory>
#include <string>

struct ssl_ctx_st;
struct ssl_st;

namespace muster::net {

/// What the peer's certificate must have, if IceSSL checks hosts at all.
struct expected_host {
  std::string name{};      ///< if it is empty, the numeric address
  bool sends_name{false};  ///< as the server name indication (SNI)

  friend bool operator==(const expected_host&, const expected_host&) = default;
};

/// Takes part in the handshakes that IceSSL makes with one numeric address, through a callback of OpenSSL. It fills two
/// gaps in IceSSL's interface:
///
/// - IceSSL compares a certificate with the host in the endpoint, which is now an address. The callback puts the
///   configured name in its place. OpenSSL still does the checking.
/// - IceSSL refuses a caller's certificate by closing the connection after the handshake, and the caller sees only a
///   lost connection. The number of handshakes tells that from a port forwarder whose target is down.
struct tls_dial {
  expected_host host;
  std::atomic<unsigned> finished_handshakes{0};
  std::atomic<unsigned> certificate_alerts{0};  ///< from peers that reject a certificate during the handshake
};

/// The dial lasts as long as the result, and callers with the same host share it. Returns null while the address is
/// being dialled for another host. Any thread may call it.
[[nodiscard]] std::shared_ptr<const tls_dial> begin_tls_dial(const std::string& address, int port,
                                                             const expected_host& host);

/// Call it before the context has connections.
void enable_tls_dials(ssl_ctx_st& context);

/// The info callback that `enable_tls_dials` sets. A context has only one, so any other must call this one.
void follow_tls_dial(const ssl_st* connection, int step, int value);

}  // namespace muster::net
