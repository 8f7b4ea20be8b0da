#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"

namespace muster::links {

/// How much a node has sent to one actor. As a *mark* it follows those messages through the actor's mailbox. It then
/// comes back as *credit*.
struct progress {
  std::uint64_t pace{0};  ///< tells this `pace` from earlier ones for the same path
  std::uint64_t count{0};
  std::uint64_t size_bytes{0};
  std::uint64_t capacity{0};  ///< in credit: that of the actor's mailbox, or 0 if it has none

  friend bool operator==(const progress&, const progress&) = default;
};

[[nodiscard]] bytes encode(const progress& value);
[[nodiscard]] std::optional<progress> decode_progress(byte_view input);

/// Lets a node follow the pace of one actor of another node: it has room while few of its messages are unhandled.
class pace {
 public:
  static constexpr std::uint64_t count_max = 4096;
  static constexpr std::uint64_t bytes_max = std::uint64_t{4} * 1024 * 1024;
  /// The limit until the first credit has named the mailbox's capacity.
  static constexpr std::uint64_t first_count_max = 1024;
  /// Room is not reserved, so this many senders that have seen it at once still have credit.
  static constexpr std::uint64_t spare_count = 64;
  /// The memory that a waiting message needs besides its content.
  static constexpr std::uint64_t overhead_bytes = 256;

  explicit pace(std::uint64_t number) noexcept : sent_{.pace = number} {}

  [[nodiscard]] bool has_room() const noexcept {
    return sent_.count - handled_.count < window_ && sent_.size_bytes - handled_.size_bytes < bytes_max;
  }
  /// See `message::has_credit`.
  [[nodiscard]] bool has_credit() const noexcept { return sent_.count < credit_end_; }
  [[nodiscard]] bool awaits_credit() const noexcept { return handled_.count < marked_.count; }
  [[nodiscard]] std::uint64_t backlog_bytes() const noexcept {
    return sent_.size_bytes - handled_.size_bytes + (sent_.count - handled_.count) * overhead_bytes;
  }

  /// These three return a mark if one must be sent now.
  [[nodiscard]] std::optional<progress> handle_sent(std::size_t size_bytes) noexcept;
  [[nodiscard]] std::optional<progress> handle_waiting(instant now) noexcept;
  [[nodiscard]] std::optional<progress> mark_last_message() noexcept;
  void handle_credit(const progress& credit) noexcept;

 private:
  progress sent_;
  progress marked_;
  progress handled_;
  std::uint64_t window_{first_count_max};
  /// It never falls, because a sender may have seen room just before the window shrank.
  std::uint64_t credit_end_{first_count_max + spare_count};
  std::optional<instant> waits_since_;
};

/// The paces of a link, by the actor's path. An actor has one from the first time that a sender asks for its room.
class pace_table {
 public:
  /// The result is valid until the next call of `find_or_add` or `clear`.
  [[nodiscard]] pace* find(std::string_view path);
  [[nodiscard]] pace& find_or_add(std::string_view path);
  void clear() noexcept {
    paces_.clear();
    backlog_bytes_ = 0;
  }

  /// These two call the functions of a pace of this table, and keep `backlog_bytes` current.
  [[nodiscard]] std::optional<progress> handle_sent(pace& target, std::size_t size_bytes) noexcept;
  void handle_credit(pace& target, const progress& credit) noexcept;
  /// The sum for all paces. It includes handled messages that no mark has followed.
  [[nodiscard]] std::uint64_t backlog_bytes() const noexcept { return backlog_bytes_; }
  /// Returns the marks for those messages, with their paths, unless it has done so a moment ago.
  [[nodiscard]] std::vector<std::pair<std::string_view, progress>> mark_all(instant now);

 private:
  struct path_hash : std::hash<std::string_view> {
    using is_transparent = void;
  };

  boost::unordered_flat_map<std::string, pace, path_hash, std::equal_to<>> paces_;
  std::uint64_t last_number_{0};
  std::uint64_t backlog_bytes_{0};
  instant next_marks_at_{instant::min()};
};

}  // namespace muster::links
