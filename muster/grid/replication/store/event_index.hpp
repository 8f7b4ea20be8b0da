#pragma once

#include <cstdint>
#include <filesystem>
#include <istream>
#include <string>
#include <string_view>
#include <vector>

namespace muster::grid::replication {

/// Whether `line` is a whole event with a time before `since`. Times are compared as text. Returns false for a corrupt
/// line, so that a reader still sees it.
[[nodiscard]] bool is_event_before(std::string_view line, std::string_view since);

/// Lets a reader skip the old events in one file of the event log. It divides the file into blocks of whole lines, and
/// records the latest time in each block. A binary search would miss events, because the wall clock can step back.
///
/// The index is only a cache, so no operation fails. It is stored in an extended attribute of the file, which is
/// replaced atomically and is deleted with the file. Several processes may therefore extend it without a lock.
class event_index {
 public:
  static constexpr std::uint64_t block_bytes_min = std::uint64_t{256} << 10U;
  static constexpr const char* attribute_name = "user.muster.times";

  /// Loads the index of the file at `path`, and ignores it if the file has since been truncated. `file` is an open
  /// stream of that file. The constructor and all methods move its read position.
  event_index(std::filesystem::path path, std::istream& file);

  /// Indexes up to about `bytes_max` more of the file, if this process can store the result.
  void extend(std::uint64_t bytes_max);
  /// Returns the offset of the first line, from `offset` on, that is not an event before `since`. After reading about
  /// `bytes_max`, it returns the offset that it has reached. `offset` must be the beginning of a line.
  [[nodiscard]] std::uint64_t skip_before(std::string_view since, std::uint64_t offset, std::uint64_t bytes_max);

 private:
  struct block {
    std::uint64_t end{0};
    std::string latest_time{};
  };

  [[nodiscard]] std::uint64_t indexed_bytes() const { return blocks_.empty() ? 0 : blocks_.back().end; }
  void add(block next);
  [[nodiscard]] std::string to_attribute();
  void seek(std::uint64_t offset);

  std::filesystem::path path_;
  std::istream& file_;
  std::vector<block> blocks_;
  bool can_store_{false};
};

}  // namespace muster::grid::replication
