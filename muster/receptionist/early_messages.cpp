#include "muster/receptionist/early_messages.hpp"

#include <algorithm>
#include <list>
#include <set>
#include <utility>

#include "muster/actor/kernel/callback_answer.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/trace.hpp"
#include "muster/gossip/stable_hash.hpp"
#include "muster/receptionist/routed_ask.hpp"

namespace muster::receptionist {

/// Buffers the messages for one key and message type, from all routers or topics that use them. The queue closes once
/// it is empty again.
class early_messages::queue {
 public:
  struct message {
    task send_to_one{};
    copy_sender send_copy{};  ///< set instead of `send_to_one` if the message goes to all receivers
    if_none rule{};
    bool has_receiver{false};
    actor_kernel::trace_ptr trace{actor_kernel::trace_here()};
  };

  /// Binds the queue to its owner and target. Returns false if the queue was already opened.
  bool open(early_messages& owner, std::shared_ptr<const target> to) {
    if (std::exchange(owner_, &owner) != nullptr) return false;
    target_ = std::move(to);
    return true;
  }
  [[nodiscard]] bool is_closed() const noexcept { return owner_ != nullptr && target_ == nullptr; }

  void add(message kept) {
    // During a shutdown, do not start a new wait for a missing service. The shutdown waits for buffered messages, so a
    // timer that keeps sending to that service would delay it again and again.
    const bool is_too_late = messages_.empty() && owner_->kernel_->is_draining() && kept.rule == if_none::waits;
    if (is_too_late) kept.rule = if_none::gives_up;
    if (!owner_->has_room()) return target_->publish_unrouted();
    ++owner_->count_;
    awaits_receiver_ = awaits_receiver_ || !kept.send_copy;
    awaits_listing_ = awaits_listing_ || kept.rule != if_none::waits;
    messages_.push_back(std::move(kept));
  }

  /// True if the queue should be flushed now: a receiver that it waits for has appeared, the initial sync
  /// that it waits for has ended, or the queue is closed.
  [[nodiscard]] bool is_due() const {
    return is_closed() || (awaits_listing_ && !target_->is_syncing()) ||
           (awaits_receiver_ && !target_->receivers().empty());
  }

  /// Sends the buffered messages that now have a receiver, and returns the current receivers. A message that the caller
  /// then sends to them cannot overtake a buffered broadcast.
  std::vector<any_ref> advance(bool is_last_chance) {
    if (target_ == nullptr) return {};
    round now{.is_syncing = target_->is_syncing(), .is_last = is_last_chance};
    std::vector<any_ref> receivers = target_->receivers();
    now.has_receivers = !receivers.empty();
    // Send buffered broadcasts only to newly discovered remote actors. Local registrations are known at once, so a new
    // local actor must have registered after those messages were sent.
    for (const any_ref& receiver : receivers) {
      const bool is_new = receiver.is_remote() && served_.emplace(receiver.address().node, receiver.path()).second;
      if (is_new) now.newcomers.push_back(receiver);
    }
    if (now.is_syncing && !now.is_last && now.newcomers.empty() && !(awaits_receiver_ && now.has_receivers)) {
      return receivers;
    }
    if (now.has_receivers) owner_->known_[target_->key.hash() % owner_->known_.size()] = target_->key.hash();
    const std::size_t sent_count = messages_.remove_if([&](message& kept) { return try_finish(kept, now); });
    owner_->count_ -= sent_count;
    if (sent_count != 0) owner_->kernel_->waits.wake_each(actor_kernel::wait_source(owner_));
    awaits_receiver_ = awaits_receiver_ && !now.has_receivers;
    awaits_listing_ = awaits_listing_ && now.is_syncing;
    return receivers;
  }

  /// Sends what can be sent, and closes the queue if it is then empty. Returns true if the queue is closed.
  bool flush(bool is_last_chance) {
    advance(is_last_chance);
    if (target_ == nullptr || !messages_.empty()) return is_closed();
    owner_->queues_.with([&](queue_map& queues) { queues.erase({target_->key, &target_->type}); });
    target_ = nullptr;
    return true;
  }

 private:
  struct round {
    bool is_syncing{false};
    bool is_last{false};
    bool has_receivers{false};
    std::vector<any_ref> newcomers{};
  };

  bool try_finish(message& kept, const round& now) const {
    const trace_scope traced{kept.trace};
    const bool may_wait = !now.is_last && (now.is_syncing || kept.rule == if_none::waits);
    try {
      if (!kept.send_copy) {
        if (may_wait && !now.has_receivers) return false;
        kept.send_to_one();
        return true;
      }
      for (const any_ref& newcomer : now.newcomers) kept.send_copy(newcomer);
      kept.has_receiver = kept.has_receiver || !now.newcomers.empty();
      if (may_wait) return false;
      if (!now.is_syncing && (kept.has_receiver || target_->may_drop())) return true;
    } catch (...) {
      // Encoding the message threw an exception. The sender's call has already returned and cannot catch it, so the
      // message becomes a dead letter below.
    }
    target_->publish_unrouted();
    return true;
  }

  early_messages* owner_{nullptr};
  std::shared_ptr<const target> target_;
  std::list<message> messages_;
  // The remote receivers that have been sent the buffered broadcasts, by node and path. The actors' incarnations are
  // left out, because a path router learns them only later.
  std::set<std::pair<actor_node, std::string>> served_;
  bool awaits_receiver_{false};
  bool awaits_listing_{false};
};

/// Flushes a queue of buffered messages when their receivers become known or `wait_max` passes. It derives from
/// `routed_ask` so that a stopping node waits for it, as it does for any ask.
class early_messages::waiter final : public routed_ask {
 public:
  waiter(std::shared_ptr<early_messages> owner, std::shared_ptr<shared_queue> kept, const actor_kernel::wait_key& key)
      : routed_ask{owner->kernel_, wait_max, /*asker=*/nullptr},
        owner_{std::move(owner)},
        kept_{std::move(kept)},
        key_{key} {}

 private:
  bool send(const refuser_set& /*refusers*/, duration /*timeout*/) override {
    return kept_->with([](queue& locked) { return locked.flush(/*is_last_chance=*/false); });
  }
  [[nodiscard]] bool has_routee() const override {
    return kept_->with([](const queue& locked) { return locked.is_due(); });
  }
  [[nodiscard]] std::optional<actor_kernel::wait_key> wait_for_routee() const override {
    return has_routee() ? std::nullopt : std::optional{key_};
  }
  [[nodiscard]] error no_actor_error() const override { return {}; }
  void give_up(error /*cause*/) override {
    actor_kernel::run_callback(kernel_, [owner = owner_, kept = kept_] {
      kept->with([](queue& locked) { locked.flush(/*is_last_chance=*/true); });
    });
  }

  const std::shared_ptr<early_messages> owner_;
  const std::shared_ptr<shared_queue> kept_;
  const actor_kernel::wait_key key_;
};

void early_messages::with_queue(std::unique_ptr<const target> to, const std::function<void(queue&)>& change) {
  const std::shared_ptr<const target> shared_target = std::move(to);
  // `change` may throw while it encodes a message. Rethrow only after starting the `waiter` that flushes a new queue.
  std::exception_ptr thrown;
  const auto key = listing_wait_key(shared_target->key, shared_target->type, awaited::flush);
  for (bool is_done = false; !is_done;) {
    const auto kept = queues_.with([&](queue_map& queues) {
      auto& found = queues[{shared_target->key, &shared_target->type}];
      if (found == nullptr) found = std::make_shared<shared_queue>();
      return found;
    });
    bool is_new = false;
    kept->with([&](queue& locked) {
      is_new = locked.open(*this, shared_target);
      is_done = !locked.is_closed();
      try {
        if (is_done) change(locked);
      } catch (...) {
        thrown = std::current_exception();
      }
    });
    // The listing may have changed before the new message was added, so the waiter of an older queue must look again.
    is_new ? std::make_shared<waiter>(shared_from_this(), kept, key)->attempt()
           : kernel_->waits.wake_first(key.source, key.detail);
  }
  if (thrown) std::rethrow_exception(thrown);
}

void early_messages::keep_for_one(std::unique_ptr<const target> to, task send, if_none rule) {
  with_queue(std::move(to), [&](queue& locked) { locked.add({.send_to_one = std::move(send), .rule = rule}); });
}

std::size_t early_messages::send_to_all(std::unique_ptr<const target> to, copy_sender send) {
  std::size_t count = 0;
  with_queue(std::move(to), [&](queue& locked) {
    for (const any_ref& receiver : locked.advance(/*is_last_chance=*/false)) count += send(receiver) ? 1U : 0U;
    locked.add({.send_copy = std::move(send), .rule = if_none::gives_up, .has_receiver = count != 0});
  });
  return count;
}

void early_messages::handle_receiver(const any_key& key, const actor_kernel::message_type& type) {
  if (!has_had_receiver(key)) known_[key.hash() % known_.size()].store(key.hash(), std::memory_order_relaxed);
  if (count_ == 0) return;
  const auto kept = queues_.with([&](const queue_map& queues) {
    const auto found = queues.find({key, &type});
    return found != queues.end() ? found->second : nullptr;
  });
  if (kept != nullptr) kept->with([](queue& locked) { locked.flush(/*is_last_chance=*/false); });
}

actor_kernel::wait_key early_messages::listing_wait_key(const any_key& key, const actor_kernel::message_type& type,
                                                        awaited condition) const noexcept {
  const std::uint64_t buffer = gossip::mixed(actor_kernel::wait_source(this) + std::to_underlying(condition));
  return {&kernel_->waits, key.hash(), buffer ^ actor_kernel::wait_source(&type)};
}

actor_kernel::wait_key early_messages::room_wait_key(const any_key& key) const noexcept {
  return {&kernel_->waits, actor_kernel::wait_source(this), key.hash()};
}

bool early_messages::has_had_receiver(const any_key& key) const noexcept {
  return known_[key.hash() % known_.size()].load(std::memory_order_relaxed) == key.hash();
}

}  // namespace muster::receptionist
