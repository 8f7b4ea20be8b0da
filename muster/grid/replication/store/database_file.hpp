#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/replication/store.hpp"
#include "muster/grid/replication/store/lmdb_environment.hpp"

namespace muster::os {

/// The kind of a directory's `data.mdb`.
enum class database_kind {
  none,     ///< there is no such file
  muster,   ///< Muster's, in a format that this version reads
  newer,    ///< Muster's, in the format of a later version
  stock,    ///< written by Ice's own ("stock") `icegridregistry`
  foreign,  ///< an LMDB database of another program, an empty file, or no LMDB database at all
};

struct database_probe {
  database_kind kind = database_kind::none;
  /// Tells the operator why this version of Muster cannot open the database. Empty for `none` and `muster`.
  std::string message;
};

/// Examines the database without changing or creating any file. No process may write to the database meanwhile.
[[nodiscard]] result<database_probe> probe_database(const std::filesystem::path& directory);

/// Creates an empty database unless there is one. The file gets its name `data.mdb` only when it is complete and
/// durable, so a crash leaves either no database or a complete one.
[[nodiscard]] result<void> create_database_if_missing(const std::filesystem::path& directory);

/// Returns the *generation*: the number in the names of the tables that hold the current rows, `rows-<generation>-*`.
/// It changes when a snapshot replaces all rows (see database_format.hpp).
/// Fails with `incompatible` if this version cannot read the database, and with `corrupt` if the file is truncated.
[[nodiscard]] result<std::uint64_t> read_generation(lmdb::environment& env, const std::filesystem::path& directory);

/// A record of the table `meta` (database_format.hpp), or nothing if there is none yet.
[[nodiscard]] result<std::optional<bytes>> read_meta_record(lmdb::environment& env,
                                                            const std::filesystem::path& directory,
                                                            std::string_view name);

/// The names of the tables that other programs have added to Muster's database.
[[nodiscard]] std::vector<std::string> foreign_tables(lmdb::environment& env);

/// Passes the database to `visitor`: first the replica's metadata, then the rows, then the log.
[[nodiscard]] result<void> read_database(lmdb::environment& env, const std::filesystem::path& directory,
                                         replication::load_visitor& visitor);

}  // namespace muster::os
