#pragma once

#include <map>
#include <memory>

#include "muster/actor/executor.hpp"
#include "muster/actor/kernel/block_cache.hpp"
#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/ref_target.hpp"
#include "muster/actor/kernel/timer_key.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// Holds all timers of an actor system. The queue asks the executor (with `wake_at`) to call `run` when the earliest
/// timer is due. This request is the *alarm*. Any thread may use the queue.
class timer_queue final : public runnable, public std::enable_shared_from_this<timer_queue> {
 public:
  explicit timer_queue(actor_executor& runs_on) noexcept : runnable{turn_kind::system}, executor_{runs_on} {}

  /// `target->handle_timer(key.number)` is called once, at `key.due` or soon after.
  void add(const timer_key& key, ref_target_ptr target);
  /// Cancels a timer. If the timer has already fired, its target may still get the `handle_timer` call, and must ignore
  /// it.
  void cancel(const timer_key& key);
  /// Drops all timers and ignores new ones.
  void close();

  void run() noexcept override;

 private:
  using timer_map = std::map<timer_key, ref_target_ptr, std::less<>,
                             short_lived_allocator<std::pair<const timer_key, ref_target_ptr>>>;
  struct state {
    timer_map timers;
    /// When the executor will next call `run`, or `instant_never`. It is never later than the earliest timer.
    instant alarm{instant_never};
    bool closed{false};
  };

  void set_alarm(state& locked);

  actor_executor& executor_;
  guarded<state> state_;
};

}  // namespace muster::actor_kernel
