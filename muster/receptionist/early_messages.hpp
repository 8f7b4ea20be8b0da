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
#include "muster/actor/guarded.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/task.hpp"
#include "muster/receptionist/service_key.hpp"

namespace muster::receptionist {

/// Buffers the messages of routers and topics until this node knows their receivers. Each receiver gets the messages of
/// one target in order. Thread-safe.
class early_messages : public std::enable_shared_from_this<early_messages> {
 public:
  static constexpr std::size_t count_max = 10'000;  ///< of all targets together
  static constexpr duration wait_max = std::chrono::seconds{5};

  /// A router or a topic. Its functions are called on any thread.
  class target {
   public:
    target(any_key target_key, const actor_kernel::message_type& sent_type) noexcept
        : key{std::move(target_key)}, type{sent_type} {}
    target(const target&) = delete;
    target& operator=(const target&) = delete;
    virtual ~target() = default;

    /// Whether `receivers` may still be missing registered actors.
    [[nodiscard]] virtual bool is_gathering() const = 0;
    /// Whether a message without a receiver is dropped silently, instead of becoming a dead letter.
    [[nodiscard]] virtual bool may_drop() const { return false; }
    [[nodiscard]] virtual std::vector<any_ref> receivers() const = 0;
    virtual void publish_unrouted() const = 0;

    const any_key key;
    const actor_kernel::message_type& type;
  };

  /// Whether a message keeps waiting if the listing is complete but empty.
  enum class if_none : std::uint8_t { gives_up, waits };
  /// Sends a copy to the receiver. Returns whether that counts as sent.
  using copy_sender = std::function<bool(const any_ref& receiver)>;

  explicit early_messages(std::shared_ptr<actor_kernel::kernel_state> kernel) noexcept : kernel_{std::move(kernel)} {}

  /// Keeps a message until there is a receiver. `send` must send it, or make it a dead letter.
  void keep_for_one(std::unique_ptr<const target> to, task send, if_none rule);
  /// Sends a message to the known receivers, and keeps it for those of other nodes that become known during the
  /// gathering. Returns the number of copies so far.
  std::size_t send_to_all(std::unique_ptr<const target> to, copy_sender send);
  /// Sends the buffered messages. Call it before sending to a receiver directly, to preserve the order.
  void handle_receiver(const any_key& key, const actor_kernel::message_type& type);

  [[nodiscard]] bool has_had_receiver(const any_key& key) const noexcept;
  [[nodiscard]] bool has_room() const noexcept { return count_ < count_max; }

 private:
  class queue;
  class waiter;
  using shared_queue = actor_kernel::guarded<queue>;  // its lock is held during sends, so that no message passes
  using queue_map = std::map<std::pair<any_key, const actor_kernel::message_type*>, std::shared_ptr<shared_queue>>;

  /// Calls `change` with the target's queue, which it makes if necessary.
  void with_queue(std::unique_ptr<const target> to, const std::function<void(queue&)>& change);

  const std::shared_ptr<actor_kernel::kernel_state> kernel_;
  actor_kernel::guarded<queue_map> queues_;  // a queue's lock is taken first
  std::atomic<std::size_t> count_{0};
  /// The hashes of keys that have had a receiver. The size is fixed, because a program may create a key for each
  /// customer. If a collision evicts a key, that key's messages are buffered again.
  std::array<std::atomic<std::uint64_t>, 1024> known_{};
};

}  // namespace muster::receptionist
