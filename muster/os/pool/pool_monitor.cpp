#include "muster/os/pool/pool_monitor.hpp"

#include <algorithm>
#include <utility>

#include "muster/actor/kernel/turn_watch.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/pool/turn_threads.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::os {
namespace {

/// Wraps a runnable whose `wake_at` deadline has come, to keep it alive in the pool's queue. The wrapper deletes itself
/// at the end of `run`.
class due_alarm final : public runnable {
 public:
  explicit due_alarm(std::shared_ptr<runnable> wrapped)
      : runnable{/*kind=*/wrapped->turns()}, wrapped_{std::move(wrapped)} {}
  void run() noexcept override {
    const std::unique_ptr<due_alarm> self{this};
    wrapped_->run();
  }

 private:
  const std::shared_ptr<runnable> wrapped_;
};

}  // namespace

void pool_monitor::start(turn_threads& threads, actor_kernel::turn_watch& watch, const std::string& name) {
  thread_ = start_thread(name, [this, &threads, &watch] { run(threads, watch); });
}

void pool_monitor::stop() {
  {
    const mutex_guard lock{mutex_};
    is_stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void pool_monitor::wake_at(instant deadline, std::shared_ptr<runnable> turn) {
  // The replaced alarm may hold the last reference to its runnable, so destroy it outside the lock.
  std::multimap<instant, std::shared_ptr<runnable>>::node_type replaced;
  bool is_earliest = false;
  {
    const mutex_guard lock{mutex_};
    // A linear search is enough: each actor system that uses this pool has at most one pending `wake_at`.
    const auto existing =
        std::find_if(alarms_.begin(), alarms_.end(), [&](const auto& alarm) { return alarm.second == turn; });
    if (existing != alarms_.end()) replaced = alarms_.extract(existing);
    if (deadline != instant_never) {
      const auto inserted = alarms_.emplace(deadline, std::move(turn));
      is_earliest = inserted == alarms_.begin();
    }
  }
  if (is_earliest) changed_.notify_one();
}

void pool_monitor::request_check() {
  const mutex_guard lock{mutex_};
  needs_check_ = true;
  changed_.notify_one();
}

void pool_monitor::run(turn_threads& threads, actor_kernel::turn_watch& watch) noexcept {
  instant next_check = instant_never;
  instant next_watch = os::now();
  mutex_lock lock{mutex_};
  while (!is_stopping_) {
    const instant now = os::now();
    if (!alarms_.empty() && alarms_.begin()->first <= now) {
      auto turn = std::move(alarms_.extract(alarms_.begin()).mapped());
      lock.unlock();
      // Run the alarm on a pool thread, so that an actor system with many timers does not delay the other systems.
      threads.execute(*std::make_unique<due_alarm>(std::move(turn)).release());
      lock.lock();
    } else if (needs_check_ || next_check <= now) {
      needs_check_ = false;
      lock.unlock();
      next_check = threads.check_threads();
      lock.lock();
    } else if (next_watch <= now) {
      lock.unlock();
      next_watch = watch.check(now);
      lock.lock();
    } else {
      const instant next_alarm = alarms_.empty() ? instant_never : alarms_.begin()->first;
      changed_.wait_until(lock, to_steady(std::min({next_alarm, next_check, next_watch})));
    }
  }
}

}  // namespace muster::os
