#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/guarded.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/task.hpp"
#include "muster/receptionist/service_key.hpp"

namespace muster::receptionist {

/// Buffers the messages of routers and topics until this node knows their receivers. Each receiver gets the messages
/// for one key or topic in order. Thread-safe.
class early_messages : public std::enable_shared_from_this<early_messages> {
 public:
  /// The most messages that one `early_messages` buffers. A receptionist's group routers and topics share one such
  /// object, but each path router has its own.
  static constexpr std::size_t count_max = 10'000;
  static constexpr duration wait_max = std::chrono::seconds{5};

  /// The interface of a router or a topic whose messages are buffered. Its functions may be called on any thread.
  class target {
   public:
    target(any_key target_key, const actor_kernel::message_type& sent_type) noexcept
        : key{std::move(target_key)}, type{sent_type} {}
    target(const target&) = delete;
    target& operator=(const target&) = delete;
    virtual ~target() = default;

    /// Whether `receivers` may still be missing registered actors.
    [[nodiscard]] virtual bool is_syncing() const = 0;
    /// Whether a message without a receiver is dropped silently, instead of becoming a dead letter.
    [[nodiscard]] virtual bool may_drop() const { return false; }
    [[nodiscard]] virtual std::vector<any_ref> receivers() const = 0;
    virtual void publish_unrouted() const = 0;

    const any_key key;
    const actor_kernel::message_type& type;
  };

  /// What a buffered message does if the listing is complete but has no receiver: give up, or keep waiting.
  enum class if_none : std::uint8_t { gives_up, waits };
  /// Sends a copy of a message to `receiver`. Returns true if the copy counts towards the result of `send_to_all`.
  using copy_sender = std::function<bool(const any_ref& receiver)>;

  explicit early_messages(std::shared_ptr<actor_kernel::kernel_state> kernel) noexcept : kernel_{std::move(kernel)} {}

  /// Buffers a message until there is a receiver. `send` must then send the message, or publish it as a dead letter.
  void keep_for_one(std::unique_ptr<const target> to, task send, if_none rule);
  /// Sends a message to the known receivers. Also buffers it for the remote receivers that this node discovers while it
  /// is still in its initial sync. Returns the number of copies sent so far.
  std::size_t send_to_all(std::unique_ptr<const target> to, copy_sender send);
  /// Sends the messages that are buffered for this key and type. Call it before sending to a receiver directly, so that
  /// the new message does not overtake them.
  void handle_receiver(const any_key& key, const actor_kernel::message_type& type);

  [[nodiscard]] bool has_had_receiver(const any_key& key) const noexcept;
  [[nodiscard]] bool has_room() const noexcept { return count_ < count_max; }

  enum class awaited : std::uint8_t { routee, flush, room };
  /// The queue in which routers or topics wait for the listing of `key` to change or to become complete. Its source is
  /// the key's hash. Each buffer, message type and `condition` has its own queue.
  [[nodiscard]] actor_kernel::wait_key listing_wait_key(const any_key& key, const actor_kernel::message_type& type,
                                                        awaited condition) const noexcept;
  /// The queue for a wait until this buffer has room for a message to `key`.
  [[nodiscard]] actor_kernel::wait_key room_wait_key(const any_key& key) const noexcept;

 private:
  class queue;
  class waiter;
  // A queue stays locked while it sends, so that no message overtakes another.
  using shared_queue = actor_kernel::guarded<queue>;
  using queue_map = std::map<std::pair<any_key, const actor_kernel::message_type*>, std::shared_ptr<shared_queue>>;

  /// Calls `change` with the message queue of the router or topic `to`. Creates that queue if necessary.
  void with_queue(std::unique_ptr<const target> to, const std::function<void(queue&)>& change);

  const std::shared_ptr<actor_kernel::kernel_state> kernel_;
  actor_kernel::guarded<queue_map> queues_;  // lock order: a queue's own lock first, then this one
  std::atomic<std::size_t> count_{0};
  /// The hashes of keys that have had a receiver, so that their messages no longer need to wait for a first one. The
  /// array has a fixed size, because a program may create any number of keys. If a hash collision evicts a key, that
  /// key's messages are buffered again.
  std::array<std::atomic<std::uint64_t>, 1024> known_{};
};

}  // namespace muster::receptionist
