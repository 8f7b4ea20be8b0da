#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/cluster/options.hpp"
#include "muster/cluster/wire/actor_messages.hpp"

namespace muster::cluster {

/// Restores the order of one sender's numbered messages and drops duplicates. Messages wait behind a gap until a time
/// or size limit is reached. Then the gap is skipped, and the missing messages are dropped if they arrive later.
class ordered_inbox {
 public:
  explicit ordered_inbox(const options& options) noexcept : options_{options} {}

  /// Totals since the last `reset`.
  struct inbox_counters {
    std::uint64_t duplicates{0};  ///< duplicates, and arrivals after their gap was skipped
    std::uint64_t skipped{0};     ///< skipped sequence numbers
  };

  /// Adds a message, and appends the messages that are now in order to `out`.
  void push(std::uint64_t sequence, actor_message message, std::size_t frame_bytes, instant now,
            std::vector<actor_message>& out);
  void handle_tick(instant now, std::vector<actor_message>& out);
  /// Skips all gaps, and appends the waiting messages to `out`.
  void flush(std::vector<actor_message>& out);
  /// Drops the waiting messages, and expects the sender to restart at sequence number 1.
  void reset();
  [[nodiscard]] instant next_deadline() const noexcept {
    return waiting_.empty() ? instant_never : waiting_.begin()->second.arrived_at + options_.gap_timeout;
  }
  [[nodiscard]] const inbox_counters& counters() const noexcept { return counters_; }

 private:
  struct waiting_message {
    actor_message message;
    std::size_t bytes{0};
    instant arrived_at;
  };

  void release_in_order(std::vector<actor_message>& out);
  void skip_gap(std::vector<actor_message>& out);

  const options& options_;
  std::uint64_t next_sequence_{1};
  std::map<std::uint64_t, waiting_message> waiting_;
  std::size_t waiting_bytes_{0};
  inbox_counters counters_;
};

}  // namespace muster::cluster
