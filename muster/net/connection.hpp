#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "muster/net/framing.hpp"
#include "muster/net/socket_context.hpp"
#include "muster/net/tls_session.hpp"
#include "muster/os/file.hpp"

namespace muster::net {

/// Owns a socket, with or without TLS. No call blocks. One thread at a time may use it. Internal to this directory.
class connection {
 public:
  using opened_callback = std::function<void(result<std::unique_ptr<connection>>)>;
  /// Performs the TLS and protocol handshakes within `connect_timeout`, then calls `on_done`. Call it on the loop's
  /// thread. The error is `unavailable` only if the peer's host has refused the connection.
  static void open(const std::shared_ptr<socket_context>& context, os::file_descriptor socket, connection_side side,
                   opened_callback on_done);

  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;
  ~connection();

  /// Reads a bounded amount of input, and appends the complete messages to `out`. Fails if the peer has closed the
  /// connection. Messages that were decoded before a failure are still added.
  [[nodiscard]] result<void> receive(decoded_messages& out);
  /// Writes without blocking, and returns the number of bytes written. If that is 0, the next call must begin with the
  /// same bytes.
  [[nodiscard]] result<std::size_t> write(const byte_parts& content);
  [[nodiscard]] result<std::size_t> write(byte_view content) { return write(byte_parts{content}); }

  [[nodiscard]] int socket() const noexcept { return socket_.get(); }
  [[nodiscard]] bool is_within_message() const noexcept { return decoder_.is_within_message(); }
  /// Whether the last `receive` is known to have read all the input that had arrived.
  [[nodiscard]] bool is_drained() const noexcept { return is_drained_; }
  /// The name in the peer's certificate; empty if there is none.
  [[nodiscard]] std::string peer_name() const { return tls_ ? tls_->peer_name() : std::string{}; }

 private:
  class opening;

  connection(std::shared_ptr<socket_context> context, os::file_descriptor socket, connection_side side);
  /// Returns the socket event that the handshakes wait for, or nothing once they are done.
  [[nodiscard]] result<std::optional<readiness>> continue_handshakes();
  [[nodiscard]] result<std::size_t> read(std::span<std::uint8_t> into);

  const std::shared_ptr<socket_context> context_;
  const os::file_descriptor socket_;
  const connection_side side_;
  std::optional<tls_session> tls_;
  message_decoder decoder_;
  bool is_drained_{false};
};

}  // namespace muster::net
