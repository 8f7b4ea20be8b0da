#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/protocol/messages.hpp"
#include "muster/grid/replication/state_machine.hpp"

namespace muster::grid::replication {

/// How long to wait before resending an unanswered message. The delay grows with the message's size. Otherwise resends
/// would saturate a slow link, delay the answer further, and so cause more resends.
[[nodiscard]] inline duration resend_delay(const options& settings, std::size_t message_bytes) noexcept {
  constexpr std::size_t bytes_per_interval = std::size_t{16} * 1024;
  return settings.resend_interval * static_cast<duration::rep>(1 + message_bytes / bytes_per_interval);
}

/// Sends a snapshot of the database to one replica, in chunks. Only a few chunks are in flight at a time; an
/// acknowledgement makes room for new ones. Chunks are kept only until they are acknowledged.
class snapshot_sender {
 public:
  /// `position` says which changes the snapshot contains. `recent` holds the log entries of the changes after
  /// `position.acknowledged`, and is sent in the last chunk. The snapshot already includes their effects. The receiver
  /// needs the entries too, because it must save them to a file if a later master lacks these changes. `digest` is the
  /// digest of the sender's store.
  snapshot_sender(std::unique_ptr<snapshot_source> source, history position, std::vector<log_entry> recent,
                  std::optional<std::uint64_t> digest, const options& options);

  /// The serial of the last change that the snapshot contains.
  [[nodiscard]] serial last_serial() const noexcept { return position_.last; }
  /// Whether the receiver has acknowledged all chunks.
  [[nodiscard]] bool finished() const noexcept { return has_sent_last_chunk_ && in_flight_.empty(); }
  /// When the receiver last acknowledged a new chunk. Until it does so, the time passed to `start`.
  [[nodiscard]] instant last_progress() const noexcept { return last_progress_; }

  void start(instant now) noexcept { last_progress_ = now; }
  /// Records that the receiver has stored all chunks below `next_index`.
  void handle_received(std::uint64_t next_index, instant now);
  /// Appends the chunks to send now to `out`. Repeats the oldest chunk if its acknowledgement is late, and adds new
  /// chunks until `options::snapshot_window_chunks` are in flight.
  void poll_chunks(session_id session, instant now, std::vector<message>& out);
  /// When to resend the oldest unacknowledged chunk.
  [[nodiscard]] instant resend_due() const noexcept;

 private:
  std::unique_ptr<snapshot_source> source_;
  history position_;
  std::vector<log_entry> recent_;
  std::optional<std::uint64_t> digest_;
  const options& options_;
  std::deque<snapshot_chunk> in_flight_;
  std::uint64_t next_index_{0};
  bool has_sent_last_chunk_{false};
  instant last_progress_{};
  instant last_sent_{};
};

}  // namespace muster::grid::replication
