#pragma once

#include <filesystem>
#include <utility>

#include "muster/base/result.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::replication {

/// The directory that holds one replica's database, owned by at most one process.
///
/// It contains `data.mdb` and `lock.mdb` (LMDB's), `muster.lock` with the owner's process id, and the replica's other
/// files, such as its event log. The owner locks `muster.lock` with flock(2). The kernel releases that lock when the
/// owner exits, so a killed owner leaves nothing to clean up.
class data_directory {
 public:
  /// Creates the directory if necessary, and locks it. A failed call changes no files in the directory except lock
  /// files. The errors include:
  /// - `invalid_argument`: the parent directory is missing, `path` names a file, or permission is denied.
  /// - `locked`: another process owns the directory.
  /// - `incompatible`: the database belongs to another program, such as Ice's own ("stock") `icegridregistry`.
  [[nodiscard]] static result<data_directory> acquire(const std::filesystem::path& path);

  [[nodiscard]] const std::filesystem::path& path() const noexcept { return path_; }
  [[nodiscard]] std::filesystem::path database_file() const { return path_ / "data.mdb"; }

 private:
  data_directory(std::filesystem::path path, os::file_descriptor lock, os::file_descriptor stock_lock)
      : path_{std::move(path)}, lock_{std::move(lock)}, stock_lock_{std::move(stock_lock)} {}

  std::filesystem::path path_;
  os::file_descriptor lock_;
  os::file_descriptor stock_lock_;  ///< a lock on `icedb.lock`, so that `icegridregistry` cannot use the directory
};

}  // namespace muster::grid::replication
