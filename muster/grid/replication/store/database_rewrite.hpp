#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

#include "muster/base/result.hpp"
#include "muster/grid/replication/store/database_reader.hpp"

/// Functions that write a whole `data.mdb` anew, each atomically (see `database_file`).
namespace muster::os {

/// What can be used of a database whose rows and `meta` are whole.
struct sound_part {
  /// The log from here on is whole, and has each change that may be unacknowledged.
  replication::serial log_from;
  /// Set if older entries of the log, or spare pages, are damaged. A copy does without them.
  std::optional<error> harmless_damage;
};

/// Reads the whole database. Fails with `corrupt` if something is damaged that its replica needs.
[[nodiscard]] result<sound_part> find_sound_part(database_reader& source);

/// Writes a copy in the same format into `directory`, which has no database. Returns its size in bytes.
[[nodiscard]] result<std::uint64_t> copy_database(database_reader& source, const sound_part& part,
                                                  const std::filesystem::path& directory);

/// Replaces the database that `source` reads by its sound part in the current format. The new file counts as a copy
/// only if the former one did. For `kept_as`, see `database_file::finish`.
[[nodiscard]] result<void> rewrite_database(database_reader& source, const sound_part& part,
                                            const std::filesystem::path& directory,
                                            const std::filesystem::path& kept_as);

/// Writes a database without rows. `state` is its `durable_meta`, or empty.
[[nodiscard]] result<void> write_empty_database(const std::filesystem::path& directory, const bytes& state,
                                                const std::filesystem::path& kept_as);

}  // namespace muster::os
