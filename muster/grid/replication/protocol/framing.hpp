#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"

namespace muster::grid::replication {

/// The largest payload of one frame. A larger message is sent as several frames. That is rare; an example is a change
/// that deploys a 1 MB application descriptor. The limit exceeds `options::message_bytes_max`, so that an ordinary
/// `snapshot_chunk` message fits in one frame.
inline constexpr std::size_t frame_payload_bytes_max = std::size_t{320} * 1024;

/// Splits an encoded message into frames. `number` must be unique among the messages of one connection; use a counter.
[[nodiscard]] std::vector<bytes> to_frames(bytes encoded, std::uint64_t number,
                                           std::size_t payload_bytes_max = frame_payload_bytes_max);

/// Reassembles messages from the frames of one connection, which may arrive in any order. Use one object per peer.
class frame_assembly {
 public:
  /// `bytes_max` limits the total size of incomplete messages. When they exceed the limit, the oldest message is
  /// dropped, as if the network had lost it.
  explicit frame_assembly(std::size_t bytes_max = std::size_t{64} * 1024 * 1024) noexcept : bytes_max_{bytes_max} {}

  /// Returns the whole encoded message if `frame` completes it. Returns nothing while other frames of that message are
  /// missing. Fails with `corrupt` if the bytes are not a frame, and with `limit_exceeded` if the message is too large.
  [[nodiscard]] result<std::optional<bytes>> add(byte_view frame);

 private:
  struct partial_message {
    std::map<std::uint64_t, bytes> parts;  // the parts received so far, by their index in the message
    std::uint64_t part_count{0};
    std::size_t held_bytes{0};
  };

  std::size_t bytes_max_;
  std::size_t held_bytes_{0};
  std::map<std::uint64_t, partial_message> partials_;  // by message number
};

}  // namespace muster::grid::replication
