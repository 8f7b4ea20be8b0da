#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include "muster/base/arbiter.hpp"
#include "muster/base/instant.hpp"
#include "muster/grid/replication/failover/grid_record.hpp"
#include "muster/grid/replication/shared_state.hpp"

namespace muster::replication {

/// Calls the arbiter, one call at a time, and keeps what it has last said.
class record_watch {
 public:
  explicit record_watch(shared_state& shared) noexcept : shared_{shared} {}

  void read(instant now);
  /// Succeeds only if the arbiter still has `record()`.
  void write(grid_record next, instant now);

  enum class news : std::uint8_t { read, written, conflict, failed };
  news handle_answer(const result<arbiter::record>& answer, instant now);

  [[nodiscard]] bool is_calling() const noexcept { return is_calling_; }
  /// When the last call began.
  [[nodiscard]] instant called_at() const noexcept { return called_at_; }
  /// Nothing if the arbiter has none, or has never answered.
  [[nodiscard]] const std::optional<grid_record>& record() const noexcept { return record_; }
  /// No replica has written the record for this long, although the arbiter has answered all that time.
  [[nodiscard]] bool is_unchanged_for(duration time) const noexcept;
  /// Whether the record was certainly written after `time`.
  [[nodiscard]] bool has_changed_since(instant time) const noexcept { return changed_after_ >= time; }
  /// Why the last call has failed.
  [[nodiscard]] const std::string& failure() const noexcept { return failure_; }
  /// The calls have failed for longer than an election in the arbiter takes.
  [[nodiscard]] bool keeps_failing(instant now) const noexcept;

 private:
  void begin_call(arbiter::request request, instant now);
  news note_failure(const error& cause);
  void set_record(std::optional<grid_record> next);

  shared_state& shared_;
  std::optional<grid_record> record_;
  std::string version_;
  bool is_calling_{false};
  bool is_writing_{false};
  instant called_at_{};
  instant confirmed_at_{instant::min()};  ///< when the last successful call began
  instant changed_after_{instant::min()};
  std::optional<instant> unchanged_since_;
  std::optional<instant> failing_since_;
  bool has_failed_to_write_{false};  ///< then a good read proves nothing: the arbiter may be full, or deny the right
  std::string failure_;
};

}  // namespace muster::replication
