#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "muster/base/arbiter.hpp"
#include "muster/grid/replication/common/shared_state.hpp"
#include "muster/grid/replication/protocol/grid_record.hpp"

namespace muster::grid::replication {

/// Calls the arbiter, one call at a time, and keeps its last answer. It outlives the replica's states. Each call has a
/// number, so that a state acts only on the answers to its own calls.
class record_watch {
 public:
  using call_number = std::uint64_t;  ///< calls are numbered from 1
  enum class answer_kind : std::uint8_t { read, written, conflict, failed };

  explicit record_watch(shared_state& shared) noexcept : shared_{shared} {}

  /// Calls the arbiter. Without a `replacement`, it reads the record. Otherwise it replaces the record, provided that
  /// the arbiter still has `record()`, and raises the record's `renewal`.
  call_number call(std::optional<grid_record> replacement, instant now);
  /// Like `call`, but keeps the `renewal`. If `replacement` equals `record()`, the record may keep its version too.
  call_number call_verbatim(const std::optional<grid_record>& replacement, instant now);
  answer_kind handle_answer(const result<arbiter::record>& answer, instant now);
  /// Makes the next periodic call to the arbiter due at once.
  void call_soon() noexcept { call_due_ = {}; }
  /// Notes why this replica cannot claim or renew the arbiter's record. The next successful write clears the reason.
  void set_blocker(std::optional<error> blocker) { blocker_ = std::move(blocker); }
  /// Updates `fault`, the current problem with the arbiter, and logs it. Call it after each answer of the arbiter has
  /// been handled.
  void update_fault(instant now);

  /// Remembers the most advanced history of this database that another replica has shown.
  void observe(const self_description& other);
  void forget_history() { furthest_ = {}; }
  [[nodiscard]] const history& furthest_history() const noexcept { return furthest_; }

  [[nodiscard]] bool is_calling() const noexcept { return is_calling_; }
  [[nodiscard]] call_number last_call() const noexcept { return last_call_; }
  /// `read` or `written` if the last call has succeeded. Nothing while it runs, or if it has failed.
  [[nodiscard]] std::optional<answer_kind> last_success() const noexcept { return last_success_; }
  [[nodiscard]] bool has_failed_to_write() const noexcept { return has_failed_to_write_; }
  /// When the last call began.
  [[nodiscard]] instant called_at() const noexcept { return called_at_; }
  [[nodiscard]] instant call_due() const noexcept { return is_calling_ ? instant_never : call_due_; }
  /// The last known record. Nothing if the arbiter has no record, or has never answered.
  [[nodiscard]] const std::optional<grid_record>& record() const noexcept { return record_; }
  [[nodiscard]] bool is_record_missing() const noexcept { return !record_ && confirmed_at_ != instant::min(); }
  /// Whether failover is paused, according to the last usable record.
  [[nodiscard]] bool is_paused() const noexcept { return is_paused_; }
  /// Whether the arbiter's record has stayed unchanged for `time`, while the arbiter was reachable throughout.
  [[nodiscard]] bool is_unchanged_for(duration time) const noexcept;
  /// Whether the holder should have changed the arbiter's record by now, and has not.
  [[nodiscard]] bool is_expired() const noexcept;
  /// Whether the arbiter's record was certainly written after `time`. A challenge, and pausing or resuming failover, do
  /// not count, because any replica may write these, not only the master.
  [[nodiscard]] bool has_changed_since(instant time) const noexcept { return changed_after_ >= time; }
  [[nodiscard]] const std::optional<conditions::arbiter_fault>& fault() const noexcept { return fault_; }
  /// Whether calls have been failing for longer than the arbiter's own leader election takes.
  [[nodiscard]] bool is_unreachable() const noexcept { return fault_ && fault_->is_unreachable; }

  // The errors for an operator whose command needs the arbiter.
  [[nodiscard]] error last_failure() const {
    return {errc::unavailable, "the arbiter has not confirmed the request: " + failure_};
  }
  [[nodiscard]] static error timeout() {
    return {errc::outcome_unknown,
            "the arbiter has not confirmed the request in time, so its outcome is unknown; see `muster replicas list`"};
  }

 private:
  answer_kind note_failure(const error& cause);
  void set_record(std::optional<grid_record> next);

  shared_state& shared_;
  std::optional<grid_record> record_;
  std::string version_;
  bool is_paused_{false};
  history furthest_;

  call_number last_call_{0};
  bool is_calling_{false};
  bool is_writing_{false};
  std::optional<answer_kind> last_success_;
  instant called_at_{};
  instant call_due_{};
  instant confirmed_at_{instant::min()};  ///< when the last successful call began
  instant changed_after_{instant::min()};
  std::optional<instant> unchanged_since_;

  std::optional<instant> failing_since_;
  /// Whether a write to the arbiter has failed since the record last changed. If so, a successful read does not prove
  /// that the arbiter has recovered, because it may be full or may deny writes.
  bool has_failed_to_write_{false};
  std::string failure_;
  std::optional<error> blocker_;
  std::optional<conditions::arbiter_fault> fault_;
};

}  // namespace muster::grid::replication
