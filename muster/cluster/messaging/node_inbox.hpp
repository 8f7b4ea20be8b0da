#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/guarded.hpp"
#include "muster/base/bytes.hpp"
#include "muster/cluster/messaging/node_messages.hpp"
#include "muster/cluster/messaging/pending_callback.hpp"

namespace muster::cluster {

/// Passes inputs to the actor of a node, and limits the memory that the waiting ones take. Thread-safe, except for
/// `set_limits`. Internal to this folder.
///
/// Small membership frames and connection events are *urgent*: they bypass the mailbox, and have an eighth of
/// `bytes_max` to themselves. So a node that is flooded with other frames still answers pings, and is not declared
/// dead. The mailbox and the urgent queue each accept any input while they are empty, because one frame may exceed
/// their share.
class node_inbox {
 public:
  struct limits {
    std::size_t bytes_max{0};  ///< for all waiting frames together
    /// A larger membership frame only transfers the list of members, so it can wait in the mailbox.
    std::size_t urgent_frame_bytes_max{0};
  };

  /// Call this before other threads use the inbox.
  void set_limits(limits wanted) noexcept { limits_ = wanted; }
  [[nodiscard]] std::size_t bytes_max() const noexcept { return limits_.bytes_max; }

  void open(actor_ref<node_message> actor);
  /// Rejects all further messages, and returns the actor that has received them.
  actor_ref<node_message> close();
  /// The node's actor, or null unless the inbox is open.
  [[nodiscard]] actor_ref<node_message> actor() const {
    return actor_.with([](const auto& ref) { return ref; });
  }

  /// Sends a message to the node's actor. Returns false if that actor is not running.
  bool tell(node_message&& message) const {
    const auto to = actor();
    return to && to.try_tell(std::move(message)).has_value();
  }

  /// Sends the node's actor an `Input` that carries `callback`. The callback runs even if the actor has stopped, or
  /// stops with the message still in its mailbox.
  template <typename Input>
  void tell_with_callback(std::function<void()> callback) const {
    const auto pending = std::make_shared<pending_callback>(std::move(callback));
    if (!tell(Input{[pending] { pending->run(); }})) pending->run();
  }

  /// Queues an incoming frame. If there is no room for it, drops it and counts that.
  void add_frame(bytes frame, std::string_view authenticated_name);
  /// Queues an input ahead of the mailbox, and wakes the node. Returns false if there is no room.
  bool add_urgent(node_input::urgent&& input, std::size_t content_bytes);
  [[nodiscard]] bool has_urgent() const noexcept { return has_urgent_.load(std::memory_order_acquire); }
  /// Removes the urgent inputs, and returns them in the order of their arrival.
  [[nodiscard]] std::vector<node_input::urgent> take_urgent();

  /// Counts a message as waiting in the mailbox, for as long as the result exists.
  [[nodiscard]] counted_bytes reserve(std::size_t size_bytes) const { return {mailbox_bytes_, size_bytes}; }
  [[nodiscard]] std::size_t mailbox_bytes() const noexcept { return mailbox_bytes_->load(std::memory_order_relaxed); }
  [[nodiscard]] bool has_room(std::size_t size_bytes = 0) const noexcept;
  /// Whether senders should pause. This is true well before the mailbox is full, because a full mailbox drops frames.
  [[nodiscard]] bool wants_backpressure() const noexcept { return mailbox_bytes() > limits_.bytes_max / 16; }

  /// The number of frames that were dropped since the last call of `take_dropped_frames`.
  [[nodiscard]] std::uint64_t dropped_frames() const noexcept { return dropped_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t take_dropped_frames() noexcept { return dropped_.exchange(0, std::memory_order_relaxed); }

 private:
  struct urgent_queue {
    std::vector<node_input::urgent> inputs;
    std::size_t bytes{0};
  };

  [[nodiscard]] bool add_to_mailbox(bytes frame, std::string_view authenticated_name) const;

  limits limits_;
  actor_kernel::guarded<actor_ref<node_message>> actor_;
  actor_kernel::guarded<urgent_queue> urgent_;
  std::atomic<bool> has_urgent_{false};
  const std::shared_ptr<std::atomic<std::size_t>> mailbox_bytes_{std::make_shared<std::atomic<std::size_t>>(0)};
  std::atomic<std::uint64_t> dropped_{0};
};

}  // namespace muster::cluster
