#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <boost/container/static_vector.hpp>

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

/// Bytes that follow each other on a connection, but not in memory.
using byte_parts = boost::container::static_vector<byte_view, 128>;
/// The bytes that precede a frame in the oneway request that carries it.
using request_head = boost::container::static_vector<std::uint8_t, 48>;
[[nodiscard]] request_head head_of_request(std::size_t frame_bytes) noexcept;
/// The size of that request, including the frame.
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
  /// Decodes the complete messages at the start of `input`, and returns the remaining bytes.
  [[nodiscard]] result<byte_view> decode_complete(byte_view input, decoded_messages& out) const;

  std::size_t message_bytes_max_;
  bytes partial_;  // the start of one message
};

}  // namespace muster::net
