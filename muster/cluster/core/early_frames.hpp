#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "muster/actor/actor_address.hpp"
#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/cluster/wire/frame.hpp"

namespace muster::cluster {

/// Holds the frames whose sender this node does not know as a member yet. A node's first message can overtake the
/// update that the node exists. The frame then waits until its sender becomes known, or until the frame expires. Size
/// and waiting time are limited, because any process that reaches this node can send such frames. Internal to this
/// folder.
class early_frames {
 public:
  struct entry {
    actor_node from;
    channel layer{};
    bytes payload;
    instant deadline{};
  };

  /// Stores a copy of the frame. Returns false if there is no room.
  [[nodiscard]] bool hold(const frame_view& frame, instant now);
  /// Removes and returns the frames that `node` sent, in arrival order.
  [[nodiscard]] std::vector<entry> take(const actor_node& node);
  /// Drops the frames that have waited too long, and returns their number.
  std::size_t expire(instant now);
  [[nodiscard]] instant next_deadline() const noexcept {
    return waiting_.empty() ? instant_never : waiting_.front().deadline;
  }

 private:
  std::deque<entry> waiting_;
  std::size_t bytes_{0};
};

}  // namespace muster::cluster
