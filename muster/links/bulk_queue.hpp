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

/// Decides which earlier messages a message must not overtake. None overtakes one to the same path.
struct ordering {
  enum class role : std::uint8_t {
    plain,
    /// It has a path of its own, but may be for the same actor as a plain message. So the answers and the plain
    /// messages of one sender do not overtake each other.
    answer,
    barrier,  ///< overtakes nothing
  };
  role kind{role::plain};
  std::uint64_t sender{0};

  friend auto operator<=>(const ordering&, const ordering&) = default;
};

/// Large messages, and those that must stay behind them. They leave in pieces, between which other messages pass.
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
  /// Whether this message belongs into this queue.
  [[nodiscard]] bool holds_back(const message& item, const ordering& order) const;
  /// Returns by how many bytes the queue has grown.
  std::size_t add(const message& item, const ordering& order);
  /// The queue must not be empty. Once a batch's last piece is taken, its messages hold no others back.
  [[nodiscard]] piece take_piece(std::size_t bytes_max);
  /// Empties the queue. A batch is returned whole even if pieces of it were taken.
  [[nodiscard]] std::vector<batch> take_all();

 private:
  /// For each path or sender: the number of batches that have a message of it.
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
  std::size_t taken_bytes_{0};  // of the first batch
  path_counts paths_;
  sender_counts senders_;
};

}  // namespace muster::links
