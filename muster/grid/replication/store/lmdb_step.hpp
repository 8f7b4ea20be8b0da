#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include <lmdb.h>

#include "muster/base/bytes.hpp"
#include "muster/grid/replication/store.hpp"

/// The operations that make up a *step*, which is one `grid::replication::commit` passed to the store. The functions
/// that take a transaction return LMDB's status. If that is not 0, the caller must abort the transaction.
namespace muster::grid::replication::lmdb {

/// Writes and erases `rows`, in their order, in the tables of one generation. A *generation* is a numbered set of
/// tables (database_format.hpp). One generation holds the current rows, and an incoming snapshot fills the next.
/// `digest` is the digest of that generation, and is updated with each write. Unless `tree_pages` is null, it receives
/// the number of pages of each changed table, keyed by table number.
[[nodiscard]] int write_rows(MDB_txn* txn, std::uint64_t generation, const std::vector<row_write>& rows,
                             std::uint64_t& digest, std::map<std::uint8_t, std::uint64_t>* tree_pages);

/// Drops the row tables of all generations except `generation`.
[[nodiscard]] int drop_rows_except(MDB_txn* txn, std::uint64_t generation);

[[nodiscard]] int append_log(MDB_txn* txn, const std::vector<log_entry>& entries);
/// Erases the log entries whose serial is less than `below`.
[[nodiscard]] int trim_log(MDB_txn* txn, serial below);
/// Erases the oldest log entries until `bytes_to_free` are freed. Never erases entry `keep_from` or a later one.
[[nodiscard]] int shorten_log(MDB_txn* txn, std::uint64_t bytes_to_free, serial keep_from);
/// Empties the log table, or creates it if it is missing.
[[nodiscard]] int clear_log(MDB_txn* txn);

[[nodiscard]] int put_meta(MDB_txn* txn, std::string_view key, byte_view value);

/// An allowance for the pages that every commit writes besides its rows. A commit also updates the table `meta`, LMDB's
/// list of tables, and LMDB's list of free pages.
inline constexpr std::uint64_t step_overhead_pages = 32;
/// A generous estimate of the pages that the commit `step` needs, used to check for space before anything is written.
/// Rare page splits may need more; if there is no space for them, LMDB itself refuses the commit cleanly.
/// `high_water_pages` is the size of the database in pages. It limits the number of existing pages that the step may
/// have to copy.
[[nodiscard]] std::uint64_t estimate_pages(const commit& step, std::uint64_t page_bytes,
                                           std::uint64_t high_water_pages) noexcept;

/// A row's size in a table, including its key and LMDB's header.
[[nodiscard]] std::uint64_t stored_bytes(std::uint64_t value_bytes) noexcept;
/// The bytes that rows add to the database, and those that they remove by erasing or overwriting.
struct size_change {
  std::uint64_t added = 0;
  std::uint64_t removed = 0;
};
/// Computes the `size_change` that writing `rows` would cause. Needs a read transaction.
[[nodiscard]] int measure_size_change(MDB_txn* txn, std::uint64_t generation, const std::vector<row_write>& rows,
                                      size_change& out);

}  // namespace muster::grid::replication::lmdb
