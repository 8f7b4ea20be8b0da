#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "muster/grid/replication/store/database_file.hpp"

namespace muster::os {

/// What a backup has besides its rows.
struct backup_heading {
  bytes meta;  ///< the encoded `durable_meta`
  std::string instance_name;
  bytes revocations;        ///< the whole file; may be empty
  std::uint64_t bytes_max;  ///< of the database
};

/// Writes what `backup_database` would, but without a log, and reads it again. Returns its size in bytes. A failure
/// leaves nothing behind.
[[nodiscard]] result<std::uint64_t> write_backup(const std::filesystem::path& folder, const backup_heading& heading,
                                                 const row_source& rows);

// A replica and `muster db backup` tell each other these two facts with empty files beside the database. They only
// inform, so a failure to write one is ignored.

void mark_outdated(const std::filesystem::path& database, bool is_outdated);
[[nodiscard]] bool is_marked_outdated(const std::filesystem::path& database);
void mark_backed_up(const std::filesystem::path& database);
/// In seconds since 1970; 0 if there was none.
[[nodiscard]] std::int64_t time_of_last_backup(const std::filesystem::path& database);

}  // namespace muster::os
