#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>

#include "muster/base/event.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/store.hpp"
#include "muster/grid/replication/store/data_directory.hpp"
#include "muster/grid/replication/store/database_reader.hpp"
#include "muster/grid/replication/store/lmdb_environment.hpp"
#include "muster/grid/replication/store/storage_usage.hpp"

namespace muster::grid::replication {

/// The durable store of a replica, in LMDB. A *step* is one call of `commit`. database_format.hpp describes the file.
///
/// - **Commits**: a commit is one write transaction. LMDB writes and syncs the data pages, and then synchronously
///   writes the page that makes them current. A power cut or a kill at any instant leaves the state before or after
///   the commit.
/// - **Map**: LMDB's memory map grows from `map_bytes` up to `map_limit_bytes`. The last `reserve_bytes` are kept for
///   steps that add no more than they erase, so deletions work when the map is full. A step that uses this reserve also
///   drops old entries of the replication log; a slave that needs them gets a snapshot instead.
/// - **Disk**: a commit first allocates its disk space (fallocate), so a full disk is noticed before anything is
///   written. The store keeps spare pages at the end of the file, so deletions work on a full disk.
/// - **Replacement**: a snapshot from another replica replaces all rows, in a series of steps that share one
///   transaction. A transaction for each step would rewrite the whole B-tree every time, because the rows do not arrive
///   in key order. The shared transaction is committed early when it has become large, or when an ordinary change
///   arrives between two steps. The new rows form a new *generation* (a numbered set of tables), which `load` ignores
///   until the replacement is complete.
///
/// Only one thread, the replica's strand, may call the store; `current_usage` is the exception. A process may have only
/// one open store per file.
class lmdb_store final : public store {
 public:
  struct options {
    std::uint64_t map_bytes = std::uint64_t{100} << 20U;
    std::uint64_t map_limit_bytes = std::uint64_t{16} << 30U;
    /// The part of `map_limit_bytes` that is kept for deletions. 0 selects 1/16 of `map_limit_bytes`, clamped to
    /// between 1 and 64 MiB, but at most half of `map_limit_bytes`.
    std::uint64_t reserve_bytes = 0;
    unsigned warn_percent = 80;  ///< the first warning comes when the map (at its limit) or the disk is this full
    /// Receives warnings. Called on the thread that commits.
    std::function<void(const muster::event&)> report{};
    /// The IceGrid instance name to record in the database. An empty name is not recorded.
    std::string instance_name{};
  };

  /// Opens the directory's database, or creates an empty one. It checks the whole file first, and converts an older
  /// format. `directory` must outlive the store. A failure changes no data. The errors are `corrupt` (see
  /// damaged_database.hpp), `incompatible` (a later version wrote the file), `io_error` and `storage_full`.
  [[nodiscard]] static result<std::unique_ptr<lmdb_store>> open(const data_directory& directory, options settings);
  ~lmdb_store() override;
  lmdb_store(const lmdb_store&) = delete;
  lmdb_store& operator=(const lmdb_store&) = delete;

  /// Whether the file is a copy of the original database file, for example a restored backup. The original may still be
  /// in use elsewhere, and may contain later changes.
  [[nodiscard]] bool is_copy() const noexcept { return is_copy_; }
  /// Commits `step`, and also records this file as the original database, so that `is_copy` becomes false.
  [[nodiscard]] result<void> commit_and_adopt(replication::commit&& step);

  [[nodiscard]] result<void> commit(replication::commit&& step) override;
  [[nodiscard]] result<void> load(load_visitor& visitor) override;
  [[nodiscard]] std::optional<std::uint64_t> digest() const override { return digest_; }

  /// How full the map and the disk were at a recent commit. May be called from any thread.
  [[nodiscard]] storage_usage current_usage() const;

 private:
  /// The new tables that are being filled from another replica's snapshot. Their transaction may stay open between
  /// calls of `commit`.
  struct replacement {
    std::uint64_t generation = 0;  ///< the number of the new set of tables; 0 if no snapshot is being stored
    lmdb::transaction txn;
    std::uint64_t bytes_in_txn = 0;
    std::uint64_t digest = 0;
    /// The size of each new table. The transaction needs at most this many pages, however often it rewrites them.
    std::map<std::uint8_t, std::uint64_t> pages_by_table;
    [[nodiscard]] std::uint64_t pages() const noexcept;
  };

  lmdb_store(std::filesystem::path directory, options settings, lmdb::environment env, const database_reader& found);

  [[nodiscard]] result<void> commit_changes(const replication::commit& step);
  [[nodiscard]] int try_commit_changes(const replication::commit& step, bool uses_reserve);
  [[nodiscard]] result<void> commit_replacement(const replication::commit& step);
  [[nodiscard]] int add_to_replacement(const replication::commit& step);
  [[nodiscard]] int swap_in_replacement(const replication::commit& step);
  /// Commits the transaction that stores an incoming snapshot, if one is open.
  [[nodiscard]] int commit_open_replacement();
  [[nodiscard]] int drop_other_generations();
  /// Records the instance name. Also records this file's identity if none is stored yet, so that copies of the file can
  /// be recognized.
  [[nodiscard]] result<void> record_identity(const database_reader& found);
  [[nodiscard]] result<void> write_meta_record(std::string_view name, byte_view value);
  /// Warns if another program has put its own tables into the database, or if the file is on a network file system.
  void warn_if_shared_or_on_network(const std::vector<std::string>& foreign_tables);
  void warn(muster::event warning, std::string_view message) const;

  // In the functions below, `pages_needed` is an estimate for one commit, and `pages_end` is a position in pages from
  // the start of the file.

  /// Checks that `step` fits into LMDB's memory map. Returns MDB_MAP_FULL if it needs the space reserved for deletions,
  /// but adds more than it erases.
  [[nodiscard]] int check_room_in_map(const replication::commit& step, std::uint64_t pages_needed, bool& uses_reserve);
  [[nodiscard]] int make_room_on_disk(const replication::commit& step, std::uint64_t pages_needed);
  /// Sets `is_shrinking` if the step erases at least as many bytes as it adds.
  [[nodiscard]] int check_if_shrinking(const replication::commit& step, bool& is_shrinking);
  [[nodiscard]] int count_free_pages(std::uint64_t& out);
  /// Grows the map, within its limit, to hold `pages_end` pages. If `pages_end` is 0, any extra room will do: the
  /// function then first tries to free the pages that killed reader processes still hold.
  [[nodiscard]] bool grow_map(std::uint64_t pages_end);
  [[nodiscard]] int preallocate_file(std::uint64_t pages_end);
  /// Writes zeros to the next pages that LMDB has never used, to speed up commits. No transaction may be open.
  void prefill_with_zeros(std::uint64_t pages_needed);
  /// Returns the real cause of a failed write: for example ENOSPC, if LMDB reported EIO because the disk is full.
  [[nodiscard]] int diagnose_write(int status, std::uint64_t pages_needed);
  [[nodiscard]] std::uint64_t disk_free_bytes() const noexcept;
  /// Returns the error for `status`. After any error but `storage_full`, the store accepts no more commits.
  [[nodiscard]] result<void> record_failure(int status);
  [[nodiscard]] result<void> reopen();
  void refresh_usage(std::uint64_t pages_written);

  const std::filesystem::path directory_;
  const options options_;
  lmdb::environment env_;
  const std::uint64_t page_bytes_;
  const std::uint64_t pages_limit_;
  const std::uint64_t reserve_pages_;
  std::uint64_t file_pages_ = 0;
  std::uint64_t zeroed_pages_end_ = 0;  ///< where the pages written by `prefill_with_zeros` end
  std::uint64_t generation_;
  std::uint64_t digest_;
  bool is_copy_;
  std::uint64_t own_last_transaction_ = 0;  ///< the id of this store's last commit, to detect commits by other programs
  replacement replacement_;
  /// Set if storing a part of a snapshot has failed. The remaining parts are rejected, so the snapshot must be sent
  /// again.
  bool is_replacement_lost_ = false;
  bool has_failed_ = false;
  bool is_adopting_ = false;  ///< true while `commit_and_adopt` runs

  storage_watch watch_;
  instant next_measurement_{};
  std::uint64_t pages_unmeasured_ = 0;  ///< an estimate of the pages written since the usage was last measured
  std::uint64_t free_pages_ = 0;        ///< the free pages when the usage was last measured
  mutable checked_mutex usage_mutex_;
  storage_usage usage_ MUSTER_GUARDED_BY(usage_mutex_);
};

}  // namespace muster::grid::replication
