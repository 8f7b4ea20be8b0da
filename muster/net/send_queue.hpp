#pragma once

#include <atomic>
#include <cstddef>
#include <deque>

#include "muster/cluster/transport.hpp"
#include "muster/net/framing.hpp"

namespace muster::net {

/// Queues the outgoing frames of one connection. It offers many frames for one write without copying them, and keeps
/// each frame until its last byte is written. Only `in_flight_bytes` is thread-safe. Internal to this directory.
class send_queue {
 public:
  /// Queues a frame. Returns false instead if `in_flight_bytes` would then exceed `bytes_max`.
  [[nodiscard]] bool push(const cluster::shared_frame& frame, std::size_t bytes_max);
  /// Queues the close message behind the frames. Do not call `push` afterwards.
  void push_close() noexcept { owes_close_ = true; }

  /// The bytes to write next, or no parts if all are written. Until `handle_written`, they change only by growing at
  /// the end.
  [[nodiscard]] byte_parts next_bytes() const;
  void handle_written(std::size_t byte_count);
  /// Empties the queue, and returns the number of frames that were not written completely.
  [[nodiscard]] std::size_t clear();

  /// The total size of the queued frames, plus `cluster::transport_overhead_bytes_max` for each.
  [[nodiscard]] std::size_t in_flight_bytes() const noexcept { return in_flight_bytes_; }

 private:
  struct request {
    request_head head;
    cluster::shared_frame frame;
  };

  std::deque<request> requests_;
  std::atomic<std::size_t> in_flight_bytes_{0};
  std::size_t written_bytes_{0};  // how much of the oldest request, or else of the close message, has been written
  bool owes_close_{false};
};

}  // namespace muster::net
