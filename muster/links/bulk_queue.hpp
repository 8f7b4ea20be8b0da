#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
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
    /// A reply to an ask. It goes to the ask's own path, but may reach the same actor as a plain message. So the
    /// replies and the plain messages of one sender must not overtake each other.
    answer,
    barrier,  ///< must not overtake any earlier message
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
    /// The bytes that follow `content`. They are the content of a large message, which stays in its own `buffer`.
    byte_view tail{};
    std::shared_ptr<const bytes> buffer{};

    [[nodiscard]] std::size_t size_bytes() const noexcept { return content.size() + tail.size(); }
  };
  struct piece {
    /// Points into the batch. Moving the batch does not invalidate it, so it is valid until the caller destroys the
    /// batch that it gets from the last piece or from `take_all`.
    byte_view content;
    batch whole{};  ///< the complete batch; set only in its last piece
  };

  [[nodiscard]] bool empty() const noexcept { return batches_.empty(); }
  /// Whether the message must use this queue, because it is large or must not overtake a queued message.
  [[nodiscard]] bool holds_back(const message& item, const ordering& order) const;
  /// Queues a message, and returns the number of bytes by which the queue has grown. It copies the content, unless
  /// the message is large and its buffer may be kept.
  std::size_t add(const message& item, const ordering& order);
  /// Removes and returns the next piece. The queue must not be empty. Once a batch's last piece is taken, later
  /// messages no longer have to queue behind that batch.
  [[nodiscard]] piece take_piece(std::size_t bytes_max);
  /// Removes and returns all batches. Each batch is complete, even if `take_piece` has already returned a part of it.
  [[nodiscard]] std::vector<batch> take_all();

 private:
  /// For each path or sender, counts the references to it in the queued batches.
  using path_counts = std::map<std::string, std::size_t, std::less<>>;
  using sender_counts = std::map<ordering, std::size_t>;
  struct queued_batch {
    batch sealed{};  ///< the encoded batch; empty while it is still being filled in `open_`
    std::vector<path_counts::iterator> paths{};
    std::vector<sender_counts::iterator> senders{};
  };

  void seal();

  std::list<queued_batch> batches_;
  batch_writer open_;           // the last batch, while it is still being filled
  std::size_t taken_bytes_{0};  // how much of the first batch `take_piece` has returned
  path_counts paths_;
  sender_counts senders_;
};

}  // namespace muster::links
