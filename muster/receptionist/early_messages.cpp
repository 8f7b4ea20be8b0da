#include "muster/receptionist/early_messages.hpp"

#include "muster/actor/kernel_state.hpp"
#include "muster/receptionist/routed_ask.hpp"

namespace muster::receptionist {

/// It waits as an ask does, so a node that stops waits for it too.
class early_messages::waiter final : public routed_ask {
 public:
  waiter(std::shared_ptr<early_messages> owner, service to, std::function<bool()> has_instance)
      : routed_ask{owner->receptionist_.kernel(), wait_max, /*asker=*/nullptr},
        owner_{std::move(owner)},
        to_{std::move(to)},
        has_instance_{std::move(has_instance)} {}

 private:
  bool send(std::span<const refuser> /*refusers*/, duration /*timeout*/) override {
    if (!has_instance_()) return false;
    owner_->handle_instance(to_.key, *to_.type);
    return true;
  }
  [[nodiscard]] bool has_routee() const override { return has_instance_(); }
  [[nodiscard]] error no_actor_error() const override { return {}; }
  void give_up(error /*cause*/) override {
    actor_kernel::run_callback(kernel_, [owner = owner_, to = to_] { owner->send_all(to); });
  }

  const std::shared_ptr<early_messages> owner_;
  const service to_;
  const std::function<bool()> has_instance_;
};

bool early_messages::awaits_first_instance(const any_key& key) const noexcept {
  return known_[key.hash() % known_.size()].load(std::memory_order_relaxed) != key.hash();
}

void early_messages::keep(const service& to, task send, std::function<bool()> has_instance) {
  enum class place : std::uint8_t { first, later, none };
  const place found = queues_.with([&](queue_map& queues) {
    // A timer that tells an absent service must not hold up a stop again and again.
    if (count_ >= count_max || (receptionist_.kernel()->is_settling() && !queues.contains(to))) return place::none;
    ++count_;
    auto& kept = queues[to];
    const bool is_first = kept == nullptr;
    if (is_first) kept = std::make_shared<queue>();
    kept->sends.push_back({std::move(send), actor_kernel::trace_here()});
    return is_first ? place::first : place::later;
  });
  if (found == place::none) receptionist_.publish_unrouted(*to.type);
  if (found == place::first) std::make_shared<waiter>(shared_from_this(), to, std::move(has_instance))->attempt();
}

void early_messages::handle_instance(const any_key& key, const actor_kernel::message_type& type) {
  if (awaits_first_instance(key)) known_[key.hash() % known_.size()].store(key.hash(), std::memory_order_relaxed);
  if (count_ != 0) send_all({key, &type});
}

void early_messages::send_all(const service& to) {
  const auto kept = queues_.with([&](const queue_map& queues) {
    const auto found = queues.find(to);
    return found != queues.end() ? found->second : nullptr;
  });
  if (kept == nullptr) return;
  const auto take_next = [&](queue_map& queues) -> kept_message {
    if (!kept->sends.empty()) {
      kept_message next = std::move(kept->sends.front());
      kept->sends.pop_front();
      return next;
    }
    if (const auto found = queues.find(to); found != queues.end() && found->second == kept) queues.erase(found);
    return {};
  };
  kept->sending.with([&](std::monostate) {
    while (true) {
      kept_message next = queues_.with(take_next);
      if (!next.send) return;
      const trace_scope traced{std::move(next.trace)};
      try {
        next.send();
      } catch (...) {
        receptionist_.publish_unrouted(*to.type);  // its codec has thrown, and its sender has long returned
      }
      --count_;
    }
  });
}

}  // namespace muster::receptionist
