#pragma once

#include <filesystem>
#include <utility>

#include "muster/base/result.hpp"
#include "muster/os/base/file.hpp"

namespace muster::os {

/// The directory that holds one replica's database, owned by at most one process.
///
/// It contains `data.mdb` and `lock.mdb` (LMDB's), `muster.lock` with the owner's process id, and saved files such as
/// `diverged-*`. The owner locks `muster.lock` with flock(2). The kernel releases that lock when the owner ends, so a
/// killed owner leaves nothing to clean up.
class data_directory {
 public:
  /// Locks the directory, and creates it first if only its parent exists. An error leaves its content unchanged,
  /// except for lock files. The errors include:
  /// - `invalid_argument`: it cannot be a data directory (the parent is missing, it is a file, or permission is
  ///   denied).
  /// - `locked`: another process owns it.
  /// - `incompatible`: it holds the database of another program, such as the stock `icegridregistry`.
  [[nodiscard]] static result<data_directory> acquire(const std::filesystem::path& path);

  [[nodiscard]] const std::filesystem::path& path() const noexcept { return path_; }
  [[nodiscard]] std::filesystem::path database_file() const { return path_ / "data.mdb"; }

 private:
  data_directory(std::filesystem::path path, file_descriptor lock, file_descriptor stock_lock)
      : path_{std::move(path)}, lock_{std::move(lock)}, stock_lock_{std::move(stock_lock)} {}

  std::filesystem::path path_;
  file_descriptor lock_;
  file_descriptor stock_lock_;  ///< `icedb.lock`, which keeps a stock registry out
};

}  // namespace muster::os
