#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

#include "muster/base/result.hpp"
#include "muster/grid/replication/store/database_reader.hpp"

/// Functions that write a whole `data.mdb` anew, each atomically (see `database_file`).
namespace muster::grid::replication {

/// The usable part of a database whose rows and `meta` are intact.
struct intact_part {
  /// The log is intact from this serial on. That part includes every change that may be unacknowledged.
  serial log_from;
  /// The corruption found in data that the replica does not need: old log entries or unused pages. A copy of the
  /// database leaves that data out.
  std::optional<error> harmless_damage;
};

/// Reads the whole database. Fails with `corrupt` if a part that the replica needs is corrupt.
[[nodiscard]] result<intact_part> find_sound_part(database_reader& source);

/// Writes a copy in the same format into `directory`, which has no database. Returns its size in bytes.
[[nodiscard]] result<std::uint64_t> copy_database(database_reader& source, const intact_part& part,
                                                  const std::filesystem::path& directory);

/// Replaces the database that `source` reads with its intact `part`, in the current format. `database_reader::is_copy`
/// is the same for the new file as for the old. Unless `kept_as` is empty, the old file stays under that name.
[[nodiscard]] result<void> rewrite_database(database_reader& source, const intact_part& part,
                                            const std::filesystem::path& directory,
                                            const std::filesystem::path& kept_as);

/// Writes a database without rows. `state` is its `durable_meta`, or empty.
[[nodiscard]] result<void> write_empty_database(const std::filesystem::path& directory, const bytes& state,
                                                const std::filesystem::path& kept_as);

}  // namespace muster::grid::replication
