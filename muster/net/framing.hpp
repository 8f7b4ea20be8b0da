#pragma once

#include <cstddef>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"

/// The messages on a connection to a node (docs/internals/protocols/cluster.md). The format follows the page "Protocol
/// Messages" of Ice's manual, and the bytes of release 0.1.0 in tests/golden/framing-1.hex.
namespace muster::net {

/// Ice's "validate connection" message. The listening side sends it first, and later as its heartbeat.
[[nodiscard]] byte_view validate_message() noexcept;
/// Asks the other side to close the connection.
[[nodiscard]] byte_view close_message() noexcept;
/// The twoway request with which a guest begins its connection. A member does not reply, but sends frames on this
/// connection from then on. Any other Ice server replies that it has no such operation.
[[nodiscard]] byte_view visit_message() noexcept;
/// Appends the oneway request that carries a frame.
void append_request(bytes& out, byte_view frame);
/// How many bytes `append_request` appends.
[[nodiscard]] std::size_t request_bytes(std::size_t frame_bytes) noexcept;

struct decoded_messages {
  std::vector<bytes> frames{};
  std::size_t validations{0};
  bool has_close{false};
  bytes replies{};  ///< the messages that answer twoway requests, such as `ice_ping`; nodes send no such requests
  bool has_visit{false};
  bool has_reply{false};  ///< `decode` has failed because the input contains a reply

  friend bool operator==(const decoded_messages&, const decoded_messages&) = default;
};

/// Splits a connection's input into messages. It allocates memory only for bytes that have arrived, not for the size
/// that a header claims.
class message_decoder {
 public:
  explicit message_decoder(std::size_t frame_bytes_max) noexcept : message_bytes_max_{request_bytes(frame_bytes_max)} {}

  /// Adds the messages that `input` completes to `out`. Fails with `corrupt` at the first one that is malformed,
  /// compressed or a reply; the connection must then be closed.
  [[nodiscard]] result<void> decode(byte_view input, decoded_messages& out);
  [[nodiscard]] bool is_within_message() const noexcept { return !partial_.empty(); }

 private:
  std::size_t message_bytes_max_;
  bytes partial_;
};

}  // namespace muster::net
