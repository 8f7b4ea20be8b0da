#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "muster/actor/guarded.hpp"
#include "muster/base/task.hpp"
#include "muster/receptionist/receptionist.hpp"

namespace muster::receptionist {

/// The messages that `service(key).tell` keeps until the key's first instance is known. Any thread may use it.
class early_messages : public std::enable_shared_from_this<early_messages> {
 public:
  static constexpr std::size_t count_max = 10'000;  ///< of all keys together
  static constexpr duration wait_max = std::chrono::seconds{5};

  struct service {
    any_key key;
    const actor_kernel::message_type* type{nullptr};
    friend auto operator<=>(const service&, const service&) = default;
  };

  explicit early_messages(handle services) noexcept : receptionist_{std::move(services)} {}

  /// Whether a message that finds no instance should wait.
  [[nodiscard]] bool awaits_first_instance(const any_key& key) const noexcept;
  /// `send` must send the message, or make it a dead letter. `has_instance` is called on any thread.
  void keep(const service& to, task send, std::function<bool()> has_instance);
  /// The key has an instance. Call this before a message goes there: it sends those that were kept.
  void handle_instance(const any_key& key, const actor_kernel::message_type& type);

 private:
  class waiter;
  struct kept_message {
    task send{};
    actor_kernel::trace_ptr trace{};
  };
  struct queue {
    std::deque<kept_message> sends;                 // under the lock of `queues_`
    actor_kernel::guarded<std::monostate> sending;  // held while they are sent, so that no other message passes
  };
  using queue_map = std::map<service, std::shared_ptr<queue>>;

  void send_all(const service& to);

  const handle receptionist_;
  actor_kernel::guarded<queue_map> queues_;
  std::atomic<std::size_t> count_{0};
  /// The hashes of keys that have had an instance. A program may make a key for each customer, so keys share a place,
  /// and the messages of one that has lost its place wait once more.
  std::array<std::atomic<std::uint64_t>, 1024> known_{};
};

}  // namespace muster::receptionist
