#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "muster/base/bytes.hpp"
#include "muster/net/event_loop.hpp"
#include "muster/net/tls_context.hpp"

namespace muster::net {

enum class connection_side : std::uint8_t { connecting, listening };

/// Returns the node name in a certificate: its first alternative name of the form `URI:muster:NAME`, or else its last
/// CN. Empty if it has neither.
[[nodiscard]] std::string node_name_in(const X509* certificate);

/// A TLS session on a non-blocking socket. Unlike Asio's TLS stream, it reads and writes on the calling thread. One
/// thread at a time may use it. Internal to this directory.
class tls_session {
 public:
  tls_session(const tls_context& context, int socket, connection_side side);

  /// Returns the socket event that the handshake waits for, or nothing once the peer is verified.
  [[nodiscard]] result<std::optional<readiness>> continue_handshake();
  /// Reads one TLS record, or returns 0 if none has arrived. `into` should have 16 KiB, the largest size of a record.
  /// Otherwise input may stay in OpenSSL's buffer, where polling the socket does not detect it.
  [[nodiscard]] result<std::size_t> read(std::span<std::uint8_t> into);
  /// Writes the start of `parts` as one TLS record, without blocking. Returns the number of bytes written. If that is
  /// 0, the next call must begin with the same bytes.
  [[nodiscard]] result<std::size_t> write(std::span<const byte_view> parts);

  /// The node name in the peer's certificate. Empty if there is none.
  [[nodiscard]] std::string peer_name() const;

 private:
  /// Calls an OpenSSL function. Returns the socket event that the function waits for, or nothing if it has completed.
  template <typename Operation>
  [[nodiscard]] result<std::optional<readiness>> attempt(const Operation& operation);

  std::unique_ptr<SSL, decltype(&SSL_free)> session_;
};

}  // namespace muster::net
