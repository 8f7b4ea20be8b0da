#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/replication/store.hpp"
#include "muster/grid/replication/store/data_directory.hpp"

/// The functions behind the `muster db` commands. They may read a database while a replica in another process writes
/// to it, because LMDB's readers and its writer do not wait for each other. No function changes the database that it
/// reads. But the file may grow during a read, because the replica cannot reuse freed pages until the read ends.
namespace muster::grid::replication {

struct table_statistics {
  std::string name;
  std::uint64_t records = 0;
  std::uint64_t pages = 0;
};

struct database_report {
  std::uint64_t format = 0;
  std::uint64_t commits = 0;  ///< the number of commits since the file was created or last rewritten
  std::uint64_t page_bytes = 0;
  std::uint64_t file_bytes = 0;
  std::uint64_t map_bytes = 0;
  std::uint64_t pages_used = 0;
  std::uint64_t pages_free = 0;  ///< free pages within the file
  std::uint64_t pages_lost = 0;  ///< pages that are neither used nor free
  std::uint64_t log_first = 0;   ///< first and last serial in the log; 0 if it is empty
  std::uint64_t log_last = 0;
  std::optional<std::uint64_t> digest;  ///< the digest of the rows; format 1 has none
  std::vector<table_statistics> tables;
  bytes state;                ///< the encoded `replication::durable_meta`; empty before the first commit
  std::string instance_name;  ///< the grid's instance name at the replica's last start; empty if not recorded
};

/// Statistics of the database in a directory. Fails with `not_found`, `incompatible`, `corrupt`, `permission_denied` or
/// `io_error`.
[[nodiscard]] result<database_report> measure_database(const std::filesystem::path& directory);

/// Checks every page and checksum, and passes every record to `visitor` for further checks.
[[nodiscard]] result<database_report> check_database(const std::filesystem::path& directory, load_visitor& visitor);

/// Passes one consistent state of the database to `visitor`.
[[nodiscard]] result<void> visit_database(const std::filesystem::path& directory, load_visitor& visitor);

inline constexpr const char* revocations_file = "revocations";

/// Creates the directory if necessary, and locks it until the result is destroyed. Fails unless the directory is empty.
[[nodiscard]] result<os::file_descriptor> claim_backup_folder(const std::filesystem::path& folder);

/// Called when a backup or a restore skips corrupt data that the replica does not need.
using damage_report = std::function<void(const error&)>;

/// Checks and copies a consistent snapshot of the database, without its free space, and the file `revocations`. Creates
/// the directory `backup` if necessary, but not its parent. Fails with `already_exists` if `backup` is not empty.
/// Returns the size of the copy in bytes, once the copy is durable. An error leaves no partial copy behind.
[[nodiscard]] result<std::uint64_t> backup_database(const std::filesystem::path& database,
                                                    const std::filesystem::path& backup,
                                                    const damage_report& on_harmless_damage = {});

/// Creates a replica's database from a backup. During the copy, the target directory is locked in the same way as a
/// running replica locks it. In all other respects this works like `backup_database`.
[[nodiscard]] result<std::uint64_t> restore_database(const std::filesystem::path& backup,
                                                     const std::filesystem::path& database,
                                                     const damage_report& on_harmless_damage = {});

/// The owner of a database's files.
struct file_owner {
  uid_t user{};
  gid_t group{};
};

/// The owner of the directory, or of its parent if the directory does not exist yet. When root creates a database for a
/// system service, the new files should get this owner.
[[nodiscard]] file_owner owner_for(const std::filesystem::path& directory);

/// Changes the owner of the directory and of its database. Does nothing unless the caller is root, and ignores
/// failures.
void set_owner(const file_owner& owner, const std::filesystem::path& directory);
/// Like `set_owner`, but leaves the owner of the directory itself unchanged.
void set_owner_of_files(const file_owner& owner, const std::filesystem::path& directory);

}  // namespace muster::grid::replication
