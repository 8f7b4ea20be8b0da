#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/protocol/shared_bytes.hpp"

namespace muster::grid::replication {

/// A write to one row of the stored state. Without a value it erases the row, which need not exist.
struct row_write {
  std::uint8_t table{0};
  std::uint64_t key{0};
  std::optional<bytes> value;

  friend bool operator==(const row_write&, const row_write&) = default;
};

/// A change in the log.
struct log_entry {
  serial number;
  shared_bytes change;

  friend bool operator==(const log_entry&, const log_entry&) = default;
};

/// One atomic write to the store, called a step.
///
/// The store holds a *live copy* of the database: rows, log and `meta` (an encoded `durable_meta`). While a snapshot
/// arrives, it also holds a *replacement* (only rows). After a crash at any instant, the live copy is as it was
/// before or after a whole step, and an unfinished replacement is dropped when the store is opened.
struct commit {
  enum class kind : std::uint8_t {
    /// Changes the live copy in one transaction, which is durable on return: writes `rows` in order, appends
    /// `log_append`, erases log entries below `log_trim_below`, and sets `meta`. All fields but `meta` may be empty. If
    /// the store is short of space, it may also erase the log entries below `log_needed_from`.
    changes,
    /// Adds `rows` to the replacement database, which is being built from a snapshot. The write need not be durable.
    /// `meta` and the log fields are not used.
    replacement_rows,
    /// Adds `rows` to the replacement. Then one transaction, which is durable on return, makes the replacement
    /// the live copy, sets `meta`, and stores `log_append` as the whole log. The old copy and its log are removed.
    replacement_swap,
  };

  kind operation{kind::changes};
  /// Set in the first write of a snapshot. The store then drops any rows left from an earlier, unfinished snapshot.
  bool replacement_begins{false};
  std::vector<row_write> rows;
  std::vector<log_entry> log_append;
  serial log_trim_below;
  serial log_needed_from;
  bytes meta;
};

/// Receives the content of a store, in this order: meta, rows (by table, then key), log (by number).
class load_visitor {
 public:
  virtual ~load_visitor() = default;
  /// Receives the encoded metadata. Not called for a new store, which has none.
  [[nodiscard]] virtual result<void> meta(byte_view content) = 0;
  [[nodiscard]] virtual result<void> row(std::uint8_t table, std::uint64_t key, byte_view value) = 0;
  [[nodiscard]] virtual result<void> log(serial number, byte_view change) = 0;
};

/// The interface to the durable storage of a replica. Implemented by `replication::lmdb_store`, the simulated disk and
/// the tests. After `load`, called only on the thread that runs the replica.
class store {
 public:
  virtual ~store() = default;

  /// Performs one atomic write (a step). Errors:
  /// - `io_error`: the state of the store is unknown, and the process must exit;
  /// - any other, usually `storage_full`: nothing has changed, and later steps may succeed. If a replacement step
  ///   fails, the unfinished replacement is lost. The caller must then start again with `replacement_begins`.
  [[nodiscard]] virtual result<void> commit(replication::commit&& step) = 0;

  /// Reads the whole content. Called only before the replica starts, but possibly more than once. Stops at the first
  /// error of the visitor and returns it.
  [[nodiscard]] virtual result<void> load(load_visitor& visitor) = 0;

  /// The sum of `row_checksum` over all rows of the current database. Nothing if the store does not track that sum.
  [[nodiscard]] virtual std::optional<std::uint64_t> digest() const { return std::nullopt; }
};

}  // namespace muster::grid::replication
