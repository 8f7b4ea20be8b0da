#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>

#include "muster/base/event.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/os/store/data_directory.hpp"
#include "muster/os/store/lmdb_environment.hpp"
#include "muster/os/store/storage_usage.hpp"
#include "muster/replication/store.hpp"

namespace muster::os {

/// The durable store of a replica, in LMDB. A *step* is one call of `commit`. database_format.hpp describes the file.
///
/// - **Commits**: a commit is one write transaction. LMDB writes and syncs the data pages, and then synchronously
///   writes the page that makes them current. A power cut or a kill at any instant leaves the state before or after
///   the commit.
/// - **Map**: it grows automatically from `map_bytes` up to `map_limit_bytes`. `reserve_bytes` of that limit are kept
///   for steps that add no more than they erase, so deletions work when the map is full. A step that uses the reserve
///   also drops old log entries; a slave that needs them gets a snapshot instead.
/// - **Disk**: a commit first reserves its disk space (fallocate), so a full disk is noticed before anything is
///   written. The file is always a little longer than needed, so deletions work on a full disk. The store fills the
///   next unused pages with zeros in advance. Writing to them later changes no file metadata, so a commit does not wait
///   for the file system's journal.
/// - **Replacement**: a snapshot from another replica replaces all rows, in a series of steps. Unlike ordinary steps,
///   these share one transaction, which stays open between them. The rows do not arrive in the order of their keys, so
///   a separate transaction for each step would rewrite the whole B-tree every time. The transaction is committed early
///   when it has become large, or when an ordinary change arrives between two steps of the replacement. The new rows
///   stay invisible to `load` until the replacement is complete.
///
/// Only the strand may call the store, except for `measure`. A process may have only one open store per file.
class lmdb_store final : public replication::store {
 public:
  struct options {
    std::uint64_t map_bytes = std::uint64_t{100} << 20U;
    std::uint64_t map_limit_bytes = std::uint64_t{16} << 30U;
    /// 0 means one sixteenth of the limit, clamped to between 1 and 64 MiB, but never more than half the limit.
    std::uint64_t reserve_bytes = 0;
    unsigned warn_percent = 80;
    /// Receives warnings. Called on the thread that commits.
    std::function<void(const event&)> report{};
    /// Recorded in the database, unless it is empty.
    std::string instance_name{};
  };

  /// Opens the directory's database, or creates an empty one. Fails with `corrupt`, `incompatible` (the database of a
  /// later version), `io_error` or `storage_full`, and then changes nothing. `directory` must outlive the store.
  [[nodiscard]] static result<std::unique_ptr<lmdb_store>> open(const data_directory& directory, options settings);
  ~lmdb_store() override;
  lmdb_store(const lmdb_store&) = delete;
  lmdb_store& operator=(const lmdb_store&) = delete;

  /// Whether the file is a copy of the original database file, for example a restored backup. The original may still be
  /// in use elsewhere, and may contain later changes.
  [[nodiscard]] bool is_copy() const noexcept { return is_copy_; }
  /// Commits the step and records this file as the original, so that it no longer counts as a copy.
  [[nodiscard]] result<void> commit_and_adopt(replication::commit&& step);

  [[nodiscard]] result<void> commit(replication::commit&& step) override;
  [[nodiscard]] result<void> load(replication::load_visitor& visitor) override;

  /// The usage as of the last commit. May be called from any thread.
  [[nodiscard]] storage_usage measure() const;

 private:
  /// The replacement that is being built. Its transaction may stay open between steps.
  struct replacement {
    std::uint64_t generation = 0;  ///< 0 if there is none
    lmdb::transaction txn;
    std::uint64_t bytes_in_txn = 0;
    /// The number of pages of each table. The transaction uses no more of LMDB's memory map than their sum, no matter
    /// how often it rewrites a page.
    std::map<std::uint8_t, std::uint64_t> tree_pages;
    [[nodiscard]] std::uint64_t pages() const noexcept;
  };

  lmdb_store(std::filesystem::path directory, options settings, lmdb::environment env, std::uint64_t generation);

  [[nodiscard]] result<void> commit_changes(const replication::commit& step);
  [[nodiscard]] int try_changes(const replication::commit& step, bool uses_reserve);
  [[nodiscard]] result<void> commit_replacement(const replication::commit& step);
  [[nodiscard]] int add_to_replacement(const replication::commit& step);
  [[nodiscard]] int swap_replacement(const replication::commit& step);
  /// Commits the replacement's transaction if it is open.
  [[nodiscard]] int commit_open_replacement();
  [[nodiscard]] int drop_other_generations();
  [[nodiscard]] result<void> detect_copy();
  [[nodiscard]] result<void> record_instance_name();
  [[nodiscard]] result<void> write_meta_record(std::string_view name, byte_view value);
  void warn_if_shared_or_on_network();
  void warn(event warning, std::string_view message) const;

  // These functions manage space. `pages_end` and `env_.high_water_pages()` are positions, in pages from the start of
  // the file; the latter is the end of the pages ever used. `pages_needed` is the number of pages that one step needs.

  /// Returns MDB_MAP_FULL if the step would leave less than the reserve free and adds more than it erases.
  [[nodiscard]] int admit(const replication::commit& step, std::uint64_t pages_needed, bool& uses_reserve);
  [[nodiscard]] int make_room_on_disk(const replication::commit& step, std::uint64_t pages_needed);
  [[nodiscard]] int check_if_shrinking(const replication::commit& step, bool& out);
  [[nodiscard]] int count_free_pages(std::uint64_t& out);
  /// Grows the map, within its limit, to hold `pages_end` pages. A `pages_end` of 0 asks for any extra room. In that
  /// case it is enough to remove readers whose process was killed, because their pages can then be reused.
  [[nodiscard]] bool grow_map(std::uint64_t pages_end);
  [[nodiscard]] int preallocate_file(std::uint64_t pages_end);
  /// Writes zeros to the pages after `high_water_pages`, which no table uses. No transaction may be open.
  void prefill_with_zeros(std::uint64_t pages_needed);
  /// Returns ENOSPC if a full disk caused the failure. LMDB reports the short write of a full disk as EIO.
  [[nodiscard]] int diagnose_write(int status, std::uint64_t pages_needed);
  [[nodiscard]] std::uint64_t disk_free_bytes() const noexcept;
  /// Returns the error for `status`. After any error but `storage_full`, the store accepts no more commits.
  [[nodiscard]] result<void> refuse(int status);
  [[nodiscard]] result<void> reopen();
  void refresh_usage(std::uint64_t pages_written);

  const std::filesystem::path directory_;
  const options options_;
  lmdb::environment env_;
  const std::uint64_t page_bytes_;
  const std::uint64_t pages_limit_;
  const std::uint64_t reserve_pages_;
  std::uint64_t file_pages_ = 0;
  std::uint64_t zeroed_pages_end_ = 0;  ///< pages from `high_water_pages` up to this one contain zeros
  std::uint64_t generation_;
  std::uint64_t own_last_transaction_ = 0;
  replacement replacement_;
  bool is_replacement_lost_ = false;
  bool has_failed_ = false;
  bool is_copy_ = false;
  bool is_adopting_ = false;  ///< true while `commit_and_adopt` runs

  storage_watch watch_;
  instant next_measure_{};
  std::uint64_t pages_unmeasured_ = 0;  ///< an upper bound of the pages used since the last measurement
  std::uint64_t free_pages_ = 0;        ///< as of the last measurement
  mutable std::mutex usage_mutex_;
  storage_usage usage_;
};

}  // namespace muster::os
