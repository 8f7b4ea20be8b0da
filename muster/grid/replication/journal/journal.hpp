#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/journal/change_log.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/store.hpp"

namespace muster::grid::replication {

/// Keeps track of what this replica has stored. It owns the log of changes, the `history` (the replica's position in
/// the sequence of changes), and the current *step*. A step is one `commit` to the store.
///
/// `history().last` and the log are never ahead of the store. Some other values, such as `history::acknowledged`
/// and the known replicas, may be newer here than in the store. The next step stores them. If no step begins before
/// `flush_due`, an extra step stores them.
class journal {
 public:
  journal(durable_meta meta, change_log log, const options& options);

  [[nodiscard]] const durable_meta& meta() const noexcept { return meta_; }
  [[nodiscard]] const replication::history& history() const noexcept { return meta_.history; }
  [[nodiscard]] const change_log& log() const noexcept { return log_; }
  /// The value that `history().acknowledged` will have when the commit in progress is durable.
  [[nodiscard]] serial acknowledged_once_durable() const noexcept {
    const serial current = meta_.history.acknowledged;
    return pending_ ? std::max(current, pending_->after.history.acknowledged) : current;
  }
  /// Whether a commit to the store is in progress. No other commit may begin meanwhile.
  [[nodiscard]] bool busy() const noexcept { return pending_.has_value(); }

  /// Records that the changes up to `upto` may be reported as successful to those who proposed them. A lower value than
  /// before has no effect.
  void advance_acknowledged(serial upto, instant now);
  /// Records that another replica also holds all changes up to `upto`. A lower value than before has no effect.
  void advance_replicated(serial upto, instant now);
  /// Appends `replica` to the known replicas if it is new or has a new report. The list is then stored immediately,
  /// because the replica needs it after a restart. A transient change (`options::is_transient_change`) waits for the
  /// next step.
  void remember_replica(const replica_info& replica, instant now);
  void forget_replica(const replica_info& replica, instant now);
  /// Clears the report of a known replica, unless it has changed meanwhile.
  void forget_address(const replica_info& replica, instant now);
  /// Records that a slave follows this master in its present term. A master that restarts as a slave removes its
  /// term from its history if the term had no change and no slave (see `durable_meta::previous_terms`). After this
  /// call, the term stays.
  void mark_term_followed(instant now);
  /// When to commit the metadata that has changed only in memory. Returns `instant_never` if none has changed, or if a
  /// commit is in progress.
  [[nodiscard]] instant flush_due() const noexcept;

  /// `begin_changes` and `begin_meta` begin a write to the store. `after` is the metadata that the step stores: pass a
  /// modified copy of `meta()`. Slaves still need the log entries whose numbers are above `slaves_need_after`.
  [[nodiscard]] commit begin_changes(std::vector<log_entry> entries, std::vector<row_write> rows, durable_meta after,
                                     serial slaves_need_after);
  [[nodiscard]] commit begin_meta(durable_meta after);
  /// A snapshot is stored in several steps: `begin_replacement_rows` adds rows to a replacement database, and
  /// `begin_replacement_swap` switches to it. `is_first` marks the snapshot's first step. `recent`
  /// becomes the new log.
  [[nodiscard]] commit begin_replacement_rows(bool is_first, std::vector<row_write> rows);
  [[nodiscard]] commit begin_replacement_swap(bool is_first, durable_meta after, std::vector<log_entry> recent);

  /// Call `succeed` or `fail` to report the outcome of the write in progress.
  void succeed();
  void fail(instant now);

 private:
  struct step {
    commit::kind operation{commit::kind::changes};
    durable_meta after;
    std::vector<log_entry> entries;
    serial trim_below;
    bool was_dirty{false};  ///< there was unstored metadata when this commit began
  };

  /// Notes that the metadata has changed in memory, and must be stored by `flush_at`.
  void mark_dirty(instant flush_at);
  commit begin(commit out, durable_meta after, std::vector<log_entry> entries);

  const options& options_;
  durable_meta meta_;
  change_log log_;
  std::optional<step> pending_;
  std::optional<instant> flush_at_;  ///< when to store `meta_`; set only while it has unstored changes
};

}  // namespace muster::grid::replication
