#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "muster/links/batch.hpp"

namespace muster::links {

/// Says which earlier messages a message must not overtake. In addition, messages to the same path always stay in
/// order.
struct ordering {
  enum class role : std::uint8_t {
    plain,
    /// An answer goes to a path of its own, but may be for the same actor as a plain message. So the answers and the
    /// plain messages of one sender do not overtake each other.
    answer,
    barrier,  ///< overtakes nothing
  };
  role kind{role::plain};
  std::uint64_t sender{0};

  friend auto operator<=>(const ordering&, const ordering&) = default;
};

/// Queues large messages, and the messages that must not overtake them. They are sent in pieces, so that other messages
/// can be sent in between.
class bulk_queue {
 public:
  struct batch {
    bytes content;
    std::size_t count{0};
  };
  struct piece {
    bytes content;
    batch whole{};  ///< set in the last piece of a batch
  };

  [[nodiscard]] bool empty() const noexcept { return batches_.empty(); }
  /// Whether the message must use this queue, because it is large or must not overtake a queued message.
  [[nodiscard]] bool holds_back(const message& item, const ordering& order) const;
  /// Returns by how many bytes the queue has grown.
  std::size_t add(const message& item, const ordering& order);
  /// Removes and returns the next piece. The queue must not be empty. Once a batch's last piece is taken, its messages
  /// no longer hold others back.
  [[nodiscard]] piece take_piece(std::size_t bytes_max);
  /// Empties the queue. A batch is returned whole even if pieces of it were taken.
  [[nodiscard]] std::vector<batch> take_all();

 private:
  /// For each path or sender, counts the references to it in the queued batches.
  using path_counts = std::map<std::string, std::size_t, std::less<>>;
  using sender_counts = std::map<ordering, std::size_t>;
  struct queued_batch {
    batch sealed{};  ///< empty while the messages are in `open_`
    std::vector<path_counts::iterator> paths{};
    std::vector<sender_counts::iterator> senders{};
  };

  void seal();

  std::list<queued_batch> batches_;
  batch_writer open_;           // the messages of the last batch, unless that is sealed
  std::size_t taken_bytes_{0};  // how much of the first batch `take_piece` has returned
  path_counts paths_;
  sender_counts senders_;
};

}  // namespace muster::links
