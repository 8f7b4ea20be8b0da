#pragma once

#include <cstdint>
#include <filesystem>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::daemon {

/// The log file that the property Ice.LogFile names. When `name.log` is full, it is archived as in Ice: renamed to
/// `name-YYYYMMDD-HHMMSS[-N].log`. Not thread-safe.
class log_file {
 public:
  /// The limits for the file's size and for the number of archives. 0 means no limit.
  struct limits {
    std::uint64_t bytes_max{};
    std::size_t archives_max{};
  };

  /// Opens the file for appending. Fails with `unavailable` and the system's error message.
  [[nodiscard]] static result<log_file> open(const std::filesystem::path& path, limits bounds);

  /// Archives the file if it is not empty and has no room for a line of this size. If archiving fails, `append`
  /// keeps writing to the old file.
  [[nodiscard]] result<void> make_room(std::size_t line_bytes);
  /// Appends a line. Write errors are ignored, so the line may be lost.
  void append(std::string_view line);

 private:
  [[nodiscard]] result<void> reopen();
  void remove_old_archives() const;

  std::filesystem::path path_;
  limits limits_;
  os::file_descriptor file_;
};

}  // namespace muster::grid::daemon
