#pragma once

#include <cstddef>
#include <deque>
#include <limits>
#include <optional>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/store.hpp"

namespace muster::grid::replication {

/// An in-memory copy of the recent changes in the store. They are numbered without gaps up to the last change of the
/// database. A slave that missed a few changes catches up from the master's log. A slave also uses its own log: before
/// it discards changes that the master lacks, it copies them from that log to a file.
class change_log {
 public:
  /// An empty log for a database whose last change is `last`.
  explicit change_log(serial last = serial{0}) noexcept : last_{last} {}

  /// Fails with `corrupt` unless the entries are numbered without a gap and end at `last`.
  [[nodiscard]] static result<change_log> from_entries(std::vector<log_entry> entries, serial last);

  /// The oldest change in the log; next(last()) if the log is empty.
  [[nodiscard]] serial first() const noexcept { return serial{last_.value() + 1 - entries_.size()}; }
  [[nodiscard]] serial last() const noexcept { return last_; }
  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }
  [[nodiscard]] std::size_t held_bytes() const noexcept { return held_bytes_; }

  /// Whether the log holds all changes after `after`.
  [[nodiscard]] bool reaches_back_to(serial after) const noexcept { return lineage::next(after) >= first(); }

  /// The checksum of a change. Nothing if the log does not hold that change.
  [[nodiscard]] std::optional<std::uint64_t> checksum_of(serial number) const noexcept;

  /// Appends the changes after `after` to `out`: at most `count_max` changes and `bytes_max` bytes. The first change
  /// is copied even if it exceeds `bytes_max`. `reaches_back_to(after)` must be true.
  void copy_after(serial after, std::size_t bytes_max, std::vector<log_entry>& out,
                  std::size_t count_max = std::numeric_limits<std::size_t>::max()) const;

  /// Appends the next change. Its number must be next(last()).
  void append(log_entry entry);
  void trim_below(serial number);

  struct bounds {
    std::size_t entries_max{0};
    std::size_t bytes_max{0};
    std::size_t bytes_hard_max{0};
    /// Changes after this serial are kept, for example because a slave still needs them, unless the log exceeds
    /// `bytes_hard_max`.
    serial keep_after;
    /// The last acknowledged change (`history::acknowledged`). Later changes are kept whatever the size of the log.
    serial always_keep_after;
    /// A commit shortens the log by at most this many changes, unless the log exceeds `bytes_hard_max`. This spreads
    /// the work of erasing a long log over several commits.
    std::size_t trim_entries_max{1000};
  };
  /// The oldest change to keep so that the log stays within `limits` after `added` is appended.
  [[nodiscard]] serial trim_point(const bounds& limits, const std::vector<log_entry>& added) const;

 private:
  std::deque<log_entry> entries_;
  serial last_;
  std::size_t held_bytes_{0};
};

}  // namespace muster::grid::replication
