#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <lmdb.h>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"

/// RAII wrappers for LMDB's handles. An `int` result is LMDB's own status (0 is success), unless a comment says
/// otherwise. The store needs that status to recognize MDB_MAP_FULL: unlike a full disk, it can be cured by enlarging
/// LMDB's memory map.
namespace muster::grid::replication::lmdb {

/// The error code for an LMDB status.
[[nodiscard]] errc code_of(int status) noexcept;
[[nodiscard]] std::unexpected<error> failure(int status, std::string_view action);

[[nodiscard]] MDB_val value_of(byte_view content) noexcept;
[[nodiscard]] MDB_val value_of(std::string_view text) noexcept;
[[nodiscard]] byte_view view_of(const MDB_val& value) noexcept;
[[nodiscard]] std::string_view text_of(const MDB_val& value) noexcept;

/// A transaction. The destructor aborts it unless it was committed.
class transaction {
 public:
  transaction() noexcept = default;
  transaction(transaction&& other) noexcept : txn_{std::exchange(other.txn_, nullptr)} {}
  transaction& operator=(transaction&& other) noexcept {
    abort();
    txn_ = std::exchange(other.txn_, nullptr);
    return *this;
  }
  transaction(const transaction&) = delete;
  transaction& operator=(const transaction&) = delete;
  ~transaction() { abort(); }

  [[nodiscard]] MDB_txn* get() const noexcept { return txn_; }
  explicit operator bool() const noexcept { return txn_ != nullptr; }

  [[nodiscard]] int commit() noexcept { return mdb_txn_commit(std::exchange(txn_, nullptr)); }
  void abort() noexcept {
    if (txn_ != nullptr) mdb_txn_abort(std::exchange(txn_, nullptr));
  }

 private:
  friend class environment;
  MDB_txn* txn_ = nullptr;
};

/// A cursor. It must be destroyed before its transaction ends.
class cursor {
 public:
  cursor() noexcept = default;
  cursor(cursor&& other) noexcept : cursor_{std::exchange(other.cursor_, nullptr)} {}
  cursor& operator=(cursor&&) = delete;
  ~cursor() {
    if (cursor_ != nullptr) mdb_cursor_close(cursor_);
  }
  [[nodiscard]] int open(MDB_txn* txn, MDB_dbi table) noexcept { return mdb_cursor_open(txn, table, &cursor_); }
  [[nodiscard]] int move(MDB_val& key, MDB_val& value, MDB_cursor_op operation) noexcept {
    return mdb_cursor_get(cursor_, &key, &value, operation);
  }
  [[nodiscard]] MDB_cursor* get() const noexcept { return cursor_; }

 private:
  MDB_cursor* cursor_ = nullptr;
};

/// An open LMDB environment. Only one thread may use it at a time, and LMDB allows a process only one environment for
/// each file.
class environment {
 public:
  struct options {
    /// The size of the memory map. With 0, LMDB uses the size that is stored in the database file.
    std::uint64_t map_bytes = 0;
    bool read_only = false;
    /// If true, no lock file is created. Use this for databases that may belong to other programs.
    bool without_lock_file = false;
    /// If true, `path` names the data file instead of its directory. The lock file is beside the data file.
    bool single_file = false;
    unsigned tables_max = 64;
  };

  [[nodiscard]] static result<environment> open(const std::filesystem::path& path, const options& settings);

  /// Closes the environment, which also frees the memory that LMDB keeps for later transactions. No transaction may be
  /// open. The object cannot be used afterwards.
  void close() noexcept { env_.reset(); }

  [[nodiscard]] int begin_read(transaction& out) noexcept;
  [[nodiscard]] int begin_write(transaction& out) noexcept;

  [[nodiscard]] MDB_env* get() const noexcept { return env_.get(); }
  [[nodiscard]] std::uint64_t page_bytes() const noexcept;
  [[nodiscard]] std::uint64_t map_bytes() const noexcept;
  /// The number of pages from the start of the file to the last one ever used, as of the last commit.
  [[nodiscard]] std::uint64_t high_water_pages() const noexcept;
  /// LMDB's id of the last committed transaction.
  [[nodiscard]] std::uint64_t last_transaction() const noexcept;
  /// Resizes the memory map; 0 selects the size that is stored in the database file. No transaction may be open.
  [[nodiscard]] int set_map_bytes(std::uint64_t map_bytes) noexcept;
  /// The file descriptor of the data file.
  [[nodiscard]] int file() const noexcept;
  /// Removes killed processes from LMDB's table of readers, so that the pages they were reading can be reused. Returns
  /// how many readers it removed.
  int clear_stale_readers() noexcept;

  /// Lists the names of all tables.
  [[nodiscard]] static int list_tables(MDB_txn* txn, std::vector<std::string>& out);
  /// Counts the pages in LMDB's list of free pages. Needs a read transaction.
  [[nodiscard]] static int count_free_pages(MDB_txn* txn, std::uint64_t& out);

 private:
  struct closer {
    void operator()(MDB_env* env) const noexcept { mdb_env_close(env); }
  };
  explicit environment(MDB_env* env) noexcept : env_{env} {}

  std::unique_ptr<MDB_env, closer> env_;
};

}  // namespace muster::grid::replication::lmdb
