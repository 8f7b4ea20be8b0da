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

/// The first alternative name of the form `URI:muster:NAME` in the certificate, or else its last CN, or empty.
[[nodiscard]] std::string node_name_in(const X509* certificate);

/// TLS on a socket that never blocks. Unlike Asio's TLS stream, it reads and writes on the calling thread. One thread
/// at a time may use it. Internal to this folder.
class tls_session {
 public:
  tls_session(const tls_context& context, int socket, connection_side side);

  /// Returns what the handshake waits for, or nothing once the peer is verified.
  [[nodiscard]] result<std::optional<readiness>> continue_handshake();
  /// Reads one record, or returns 0. If `into` has 16 KiB, no input remains that the socket does not show.
  [[nodiscard]] result<std::size_t> read(std::span<std::uint8_t> into);
  /// Returns how much was written. After 0, the next call must pass the same bytes.
  [[nodiscard]] result<std::size_t> write(byte_view content);

  /// Applies `node_name_in` to the peer's certificate. Empty if there is none.
  [[nodiscard]] std::string peer_name() const;

 private:
  /// Calls a function of OpenSSL. Returns what that waits for, or nothing if it is done.
  template <typename Operation>
  [[nodiscard]] result<std::optional<readiness>> attempt(const Operation& operation);

  std::unique_ptr<SSL, decltype(&SSL_free)> session_;
};

}  // namespace muster::net
