#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "muster/grid/replication/store/database_file.hpp"

namespace muster::grid::replication {

/// The content of a backup, apart from its rows.
struct backup_heading {
  bytes meta;  ///< the encoded `durable_meta`
  std::string instance_name;
  bytes revocations;        ///< the content of the revocations file; may be empty
  std::uint64_t bytes_max;  ///< an upper bound for the database's size
};

/// Writes a backup like `backup_database`, but without a log, and verifies it by reading it back. Returns its size in
/// bytes. A failure leaves nothing behind.
[[nodiscard]] result<std::uint64_t> write_backup(const std::filesystem::path& folder, const backup_heading& heading,
                                                 const row_source& rows);

// Two empty marker files lie beside the database. One tells `muster db backup` that the replica is stale, and the other
// tells the replica when it was last backed up. They are only informational, so a failure to write one is ignored.

void mark_stale(const std::filesystem::path& database, bool is_stale);
[[nodiscard]] bool is_marked_stale(const std::filesystem::path& database);
void mark_backed_up(const std::filesystem::path& database);
/// The time of the last backup, in seconds since 1970; 0 if there has been none.
[[nodiscard]] std::int64_t time_of_last_backup(const std::filesystem::path& database);

}  // namespace muster::grid::replication
