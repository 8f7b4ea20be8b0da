#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace muster::tests {

/// Tracks which content of a file survives a power cut: the content at the last sync, and possibly some later writes.
class shadow_file {
 public:
  explicit shadow_file(std::vector<std::uint8_t> durable);

  void write(std::uint64_t offset, std::span<const std::uint8_t> content);
  /// Simulates a write with O_DSYNC: this write is durable immediately, even if earlier writes are not.
  void write_durably(std::uint64_t offset, std::span<const std::uint8_t> content);
  void truncate(std::uint64_t length);
  /// Makes the file at least `length` long. With `takes_blocks`, the first `length` bytes count as used disk space (see
  /// `blocks`).
  void allocate(std::uint64_t length, bool takes_blocks);
  void sync();

  /// The content after a power cut. With seed 0 this is exactly the synced content. With any other seed, a random part
  /// of the later writes has reached the disk as well, in whole sectors.
  [[nodiscard]] std::vector<std::uint8_t> after_power_cut(std::uint64_t seed) const;

  /// The number of disk blocks that the file occupies, because they were written or allocated.
  [[nodiscard]] std::uint64_t blocks() const noexcept { return used_blocks_; }
  /// The number of additional blocks that a write to this range needs.
  [[nodiscard]] std::uint64_t new_blocks(std::uint64_t offset, std::uint64_t length) const noexcept;

  static constexpr std::uint64_t block_bytes = 4096;

 private:
  struct pending_change {
    std::uint64_t offset = 0;
    std::vector<std::uint8_t> content;
    std::optional<std::uint64_t> new_length;  ///< set if this changes the length instead of writing
    bool only_grows = false;
  };
  static void apply(const pending_change& operation, std::vector<std::uint8_t>& to);
  void mark_blocks_used(std::uint64_t offset, std::uint64_t length);

  std::vector<std::uint8_t> durable_;
  std::vector<pending_change> pending_;
  std::vector<bool> has_block_;
  std::uint64_t used_blocks_ = 0;
};

/// Tracks which entries of a directory survive a power cut. Creating, renaming or removing a file becomes durable when
/// the directory is synced.
class shadow_directory {
 public:
  /// The existing content of the directory counts as durable. A missing directory counts as empty.
  explicit shadow_directory(std::string path);

  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  [[nodiscard]] std::shared_ptr<shadow_file> find(const std::string& name) const;
  std::shared_ptr<shadow_file> create(const std::string& name);
  void rename(const std::string& from, const std::string& to);
  void remove(const std::string& name);
  void sync();
  [[nodiscard]] std::uint64_t blocks() const noexcept;

  /// Creates the directory `to`, and writes into it all files as they would be after a power cut. With seed 0 only
  /// synced changes survive. Any other seed adds a random part of the unsynced changes.
  void write_after_power_cut(const std::string& to, std::uint64_t seed) const;

 private:
  using name_map = std::map<std::string, std::shared_ptr<shadow_file>>;
  /// If `file` is null, the name was removed.
  struct name_change {
    std::string name;
    std::shared_ptr<shadow_file> file;
  };
  void record_change(name_change entry);

  std::string path_;
  name_map current_;
  name_map durable_;
  std::vector<name_change> pending_;
};

}  // namespace muster::tests
