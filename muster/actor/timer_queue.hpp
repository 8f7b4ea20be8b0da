#pragma once

#include <map>
#include <memory>

#include "muster/actor/endpoint.hpp"
#include "muster/actor/executor.hpp"
#include "muster/actor/guarded.hpp"
#include "muster/actor/timer_key.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// Holds all timers of an actor system. They share one *alarm*, which is a request to the executor's `wake_at`. Any
/// thread may use the queue.
class timer_queue final : public runnable, public std::enable_shared_from_this<timer_queue> {
 public:
  explicit timer_queue(actor_executor& runs_on) noexcept : runnable{turn_kind::system}, executor_{runs_on} {}

  /// `target->handle_timer(key.number)` is called once, at `key.due` or soon after.
  void add(const timer_key& key, endpoint_ptr target);
  /// Does nothing if the timer has already fired. The timer's owner must then ignore the call of `handle_timer`.
  void cancel(const timer_key& key);
  /// Drops all timers and ignores new ones.
  void close();

  void run() noexcept override;

 private:
  struct state {
    std::map<timer_key, endpoint_ptr> timers;
    /// The time of the pending `wake_at`, or `instant_never`; never later than the first timer.
    instant alarm{instant_never};
    bool closed{false};
  };

  void set_alarm(state& locked);

  actor_executor& executor_;
  guarded<state> state_;
};

}  // namespace muster::actor_kernel
