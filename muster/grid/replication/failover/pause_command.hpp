#pragma once

#include <optional>

#include "muster/grid/replication/failover/record_watch.hpp"

namespace muster::grid::replication {

/// Pauses or resumes automatic failover. It reads the arbiter's record and writes it back with only the pause flag
/// changed, which is safe in any state of the replica.
class pause_command {
 public:
  pause_command(shared_state& shared, record_watch& arbiter) noexcept : shared_{shared}, arbiter_{arbiter} {}

  void begin(ticket caller, bool pauses, instant now) {
    running_ = request{caller, pauses, now + shared_.options.handover_timeout};
  }
  void advance(instant now);
  void handle_answer(record_watch::answer_kind kind, instant now);
  /// Completes the running command with `outcome`. Does nothing if no command is running.
  void finish(const result<void>& outcome);

  [[nodiscard]] bool is_running() const noexcept { return running_.has_value(); }
  [[nodiscard]] instant next_deadline() const noexcept { return running_ ? running_->deadline : instant_never; }

 private:
  struct request {
    ticket caller;
    bool pauses;
    instant deadline;
    record_watch::call_number call{0};
  };

  shared_state& shared_;
  record_watch& arbiter_;
  std::optional<request> running_;
};

}  // namespace muster::grid::replication
