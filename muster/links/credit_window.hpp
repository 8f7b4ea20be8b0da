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

/// How much a node has sent to one remote actor, for flow control. The node sends this as a *mark*, which follows the
/// messages through the actor's mailbox. The other node then returns it as *credit*.
struct progress {
  std::uint64_t window{0};  ///< identifies the sender's flow control state, so that credit for an older one is ignored
  std::uint64_t count{0};
  std::uint64_t size_bytes{0};
  std::uint64_t capacity{0};  ///< set only in the reply: the capacity of the actor's mailbox, or 0 if it has none

  friend bool operator==(const progress&, const progress&) = default;
};

[[nodiscard]] bytes encode(const progress& value);
[[nodiscard]] std::optional<progress> decode_progress(byte_view input);

/// Credit-based flow control for the messages to one remote actor. Senders have *room* while the messages that the
/// actor has not handled yet fit into a window.
class credit_window {
 public:
  static constexpr std::uint64_t count_max = 4096;
  static constexpr std::uint64_t bytes_max = std::uint64_t{4} * 1024 * 1024;
  /// The flow control window, in messages, until the receiver has reported its mailbox's capacity.
  static constexpr std::uint64_t first_count_max = 1024;
  /// How many messages beyond the window the receiver still accepts into a full mailbox. This margin is needed because
  /// `has_room` reserves nothing, so several senders may see the same free space at once.
  static constexpr std::uint64_t spare_count = 64;
  /// The memory that a waiting message needs besides its content.
  static constexpr std::uint64_t overhead_bytes = 256;

  explicit credit_window(std::uint64_t number) noexcept : sent_{.window = number} {}

  [[nodiscard]] bool has_room() const noexcept {
    return sent_.count - handled_.count < window_ && sent_.size_bytes - handled_.size_bytes < bytes_max;
  }
  /// Whether the next message is within the flow control window or its margin (see `credit_end_`), so that even a full
  /// mailbox accepts it.
  [[nodiscard]] bool has_credit() const noexcept { return sent_.count < credit_end_; }
  [[nodiscard]] bool awaits_credit() const noexcept { return handled_.count < marked_.count; }
  [[nodiscard]] std::uint64_t backlog_bytes() const noexcept {
    return sent_.size_bytes - handled_.size_bytes + (sent_.count - handled_.count) * overhead_bytes;
  }

  /// Each of the next three functions may return a *mark*: the totals sent so far. The caller must then send the mark
  /// to the actor's node, which answers with credit.
  [[nodiscard]] std::optional<progress> handle_sent(std::size_t size_bytes) noexcept;
  [[nodiscard]] std::optional<progress> handle_waiting(instant now) noexcept;
  [[nodiscard]] std::optional<progress> mark_last_message() noexcept;
  void handle_credit(const progress& credit) noexcept;
  /// When `handle_waiting` must be called again, unless credit arrives. Call it only after `handle_waiting`.
  [[nodiscard]] instant next_mark_at() const noexcept;

 private:
  progress sent_;
  progress marked_;
  progress handled_;
  std::uint64_t window_{first_count_max};
  /// While `sent_.count` is below this limit, even a full mailbox accepts the next message. The limit never falls,
  /// because `has_room` may have returned true to a sender just before the window shrank.
  std::uint64_t credit_end_{first_count_max + spare_count};
  std::optional<instant> waits_since_;
};

/// The flow control state of a link: one `credit_window` for each actor path. A window is created when a sender first
/// asks whether the actor has room.
class credit_table {
 public:
  /// Returns the flow control state for the actor at `path`, or null. The pointer is valid until the next call of
  /// `find_or_add` or `clear`.
  [[nodiscard]] credit_window* find(std::string_view path);
  [[nodiscard]] credit_window& find_or_add(std::string_view path);
  void clear() noexcept {
    windows_.clear();
    backlog_bytes_ = 0;
  }

  /// These two functions record a sent message or received credit in `target`, and update `backlog_bytes`. `target`
  /// must be in this table.
  [[nodiscard]] std::optional<progress> handle_sent(credit_window& target, std::size_t size_bytes) noexcept;
  void handle_credit(credit_window& target, const progress& credit) noexcept;
  /// The estimated memory of the unhandled messages to all actors in this table. A message counts as unhandled until
  /// credit for it has arrived.
  [[nodiscard]] std::uint64_t backlog_bytes() const noexcept { return backlog_bytes_; }
  /// Returns a path and a mark (a request for credit) for each actor that has been sent messages since its last mark.
  /// It is rate-limited, and returns nothing if it is called again too soon.
  [[nodiscard]] std::vector<std::pair<std::string_view, progress>> mark_all(instant now);
  /// When `mark_all` has an effect again.
  [[nodiscard]] instant next_marks_at() const noexcept { return next_marks_at_; }

 private:
  struct path_hash : std::hash<std::string_view> {
    using is_transparent = void;
  };

  boost::unordered_flat_map<std::string, credit_window, path_hash, std::equal_to<>> windows_;
  std::uint64_t last_number_{0};
  std::uint64_t backlog_bytes_{0};
  instant next_marks_at_{instant::min()};
};

}  // namespace muster::links
