#pragma once

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "muster/os/file.hpp"

/// The files of the event log: lines of text in `events-1.log`, `events-2.log` and so on. A file is never renamed, and
/// no longer changes once a later one exists, so readers need no lock.
namespace muster::grid::replication {

/// Appends to the newest event file of a directory, without syncing. Only the process that owns the directory may
/// create a writer.
class event_file_writer {
 public:
  static constexpr std::uint64_t files_max = 8;

  /// The oldest file is deleted when all files together reach about `bytes_max`. No file is opened before the first
  /// line.
  event_file_writer(std::filesystem::path directory, std::uint64_t bytes_max)
      : directory_{std::move(directory)}, file_bytes_max_{bytes_max / files_max} {}

  /// Appends `lines`, which must end with a line feed. A failure may leave a partial line; the next call then starts a
  /// new line.
  [[nodiscard]] result<void> append(std::string_view lines);

 private:
  [[nodiscard]] bool has_room() const;
  [[nodiscard]] result<void> open_newest();
  [[nodiscard]] result<void> write(std::string_view text);
  void index_appended(std::size_t byte_count);

  std::filesystem::path directory_;
  std::uint64_t file_bytes_max_;
  std::filesystem::path path_;
  std::uint64_t file_number_{0};
  os::file_descriptor file_;
  std::uint64_t unindexed_bytes_{0};
};

/// Checks that `directory` is a replica's database directory, which is where the event files are kept. Fails with
/// `not_found` if it has neither a database nor event files.
[[nodiscard]] result<void> check_event_directory(const std::filesystem::path& directory);

/// Reads all files of a directory, the oldest first, while another process may write them.
class event_file_reader {
 public:
  explicit event_file_reader(std::filesystem::path directory) : directory_{std::move(directory)} {}

  /// Returns the next complete line, or nothing at the current end of the log. A later call returns the lines that
  /// were added since. If an operator has emptied the file or the directory, the reader starts over with the new lines.
  [[nodiscard]] result<std::optional<std::string>> next_line();
  /// Skips the events that are older than `since`. Stops at the first line that is not such an event, or at the end of
  /// the open file. The work of one call is bounded, so it may stop earlier. Call it after `next_line` has returned an
  /// event before `since`.
  void skip_before(std::string_view since);
  /// Where the next line begins, as a file's number and an offset.
  [[nodiscard]] std::pair<std::uint64_t, std::uint64_t> position();
  /// Makes a new reader continue at another one's `position`.
  void seek(std::uint64_t file_number, std::uint64_t offset);
  /// Makes a new reader begin about `byte_count` bytes before the end, perhaps within a line.
  void seek_from_end(std::uint64_t byte_count);
  /// How many files this reader has missed since the last call, because they were deleted before it reached them.
  [[nodiscard]] std::uint64_t take_missed_files() noexcept { return std::exchange(missed_files_, 0); }

 private:
  void use_file(std::uint64_t number, std::ifstream file);
  [[nodiscard]] std::optional<std::string> read_line();
  /// Whether the reader must start over at the beginning of `events-<number>.log`. That is necessary after an operator
  /// has truncated the open file, or has deleted all files and restarted the replica, which then numbers from 1 again.
  [[nodiscard]] bool has_log_restarted_in(std::uint64_t number);

  std::filesystem::path directory_;
  std::uint64_t file_number_{0};
  std::ifstream file_;
  std::uint64_t inode_at_open_{0};
  std::filesystem::file_time_type write_time_at_open_{};
  std::string partial_line_;
  std::uint64_t missed_files_{0};
};

}  // namespace muster::grid::replication
