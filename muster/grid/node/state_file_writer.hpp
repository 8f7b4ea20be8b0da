#pragma once

#include <optional>
#include <string>
#include <utility>

#include "muster/grid/node/context.hpp"

namespace muster::grid::node {

/// Keeps one of the node's state files up to date. It runs one write at a time, and retries failed writes.
class state_file_writer {
 public:
  /// A failed write is logged as `failure_event`, unless the previous write failed with the same error.
  state_file_writer(context& shared, event failure_event) : shared_{shared}, failure_event_{std::move(failure_event)} {}

  void note_change() noexcept { is_stored_ = false; }
  /// Whether `store` should be called now: there are unsaved changes, no write is running, and any retry delay is over.
  /// A node that has stopped gets no later chance, so it waits for neither; the driver runs the writes in order.
  [[nodiscard]] bool is_due() const noexcept {
    return !is_stored_ && (shared_.has_stopped || (!ticket_ && shared_.now >= retry_at_));
  }
  /// Whether all changes have been written to the file.
  [[nodiscard]] bool is_settled() const noexcept { return is_stored_ && !ticket_; }
  void store(decltype(host_action::content) action);
  /// Handles the result of a write. Returns false if `done` is for another action.
  bool handle(const action_done& done);
  [[nodiscard]] instant next_deadline() const noexcept { return is_stored_ || ticket_ ? instant_never : retry_at_; }

 private:
  context& shared_;
  const event failure_event_;
  bool is_stored_{true};
  std::optional<std::uint64_t> ticket_;  ///< identifies the write in progress
  instant retry_at_{};
  std::string logged_failure_;
};

}  // namespace muster::grid::node
