#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <utility>

#include <sys/types.h>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"

namespace muster::os {

/// The permissions of new files and directories: the owner may read and write; the group may read.
inline constexpr mode_t file_mode = 0640;
inline constexpr mode_t directory_mode = 0750;

/// The text of an `errno` value. Thread-safe.
[[nodiscard]] std::string system_message(int errno_value);

/// Returns `storage_full` for a full disk or quota, and `io_error` otherwise. The message is `description` followed by
/// `system_message(errno_value)`.
[[nodiscard]] std::unexpected<error> storage_failure(int errno_value, std::string description);

/// Owns a file descriptor, or -1 for none.
class file_descriptor {
 public:
  file_descriptor() noexcept = default;
  explicit file_descriptor(int fd) noexcept : fd_{fd} {}
  file_descriptor(file_descriptor&& other) noexcept : fd_{std::exchange(other.fd_, -1)} {}
  file_descriptor& operator=(file_descriptor&& other) noexcept;
  file_descriptor(const file_descriptor&) = delete;
  file_descriptor& operator=(const file_descriptor&) = delete;
  ~file_descriptor();

  [[nodiscard]] int get() const noexcept { return fd_; }
  /// Gives up ownership and returns the descriptor, which the caller must close.
  [[nodiscard]] int release() noexcept { return std::exchange(fd_, -1); }
  explicit operator bool() const noexcept { return fd_ >= 0; }

 private:
  int fd_ = -1;
};

/// Returns bytes that distinguish an open file from its copies: its inode number and, if available, its creation time.
/// Renaming the file does not change them. Returns no bytes if statx(2) fails.
[[nodiscard]] bytes file_identity(int fd);

/// Writes all of `content`. `file` is used only in error messages. After a failure, a part of the content may have been
/// written.
[[nodiscard]] result<void> write_all(int fd, byte_view content, const std::filesystem::path& file);

/// Makes a directory's entries durable. Until then, a power cut can undo the creation or renaming of a file.
[[nodiscard]] result<void> sync_directory(const std::filesystem::path& directory);

/// Makes the content and length of a file durable.
[[nodiscard]] result<void> sync_file(const std::filesystem::path& file);

/// Replaces a file atomically and durably: after a crash or power cut it has either the old or the new content. Writes,
/// syncs and renames a temporary file, then syncs the directory. Fails with `storage_full` or `io_error`; the old
/// content then remains, unless the failed step was the sync of the directory.
[[nodiscard]] result<void> save_file(const std::filesystem::path& file, byte_view content);

/// Reads the whole file. Fails with `not_found`, with `io_error`, or with `limit_exceeded` if the file is larger than
/// `bytes_max`.
[[nodiscard]] result<bytes> read_file(const std::filesystem::path& file, std::size_t bytes_max);

}  // namespace muster::os
