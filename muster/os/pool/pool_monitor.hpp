#pragma once

#include <condition_variable>
#include <map>
#include <memory>
#include <string>
#include <thread>

#include "muster/actor/executor.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/mutex.hpp"

namespace muster::actor_kernel {
class turn_watch;
}

namespace muster::os {

class turn_threads;  // the threads of the pool that run actors

/// The housekeeping thread of an `actor_pool`. It runs no actors. `wake_at` sets an *alarm*: a deadline with a
/// runnable. When the deadline comes, this thread passes the runnable to the pool's other threads. It also calls
/// `turn_threads::check_threads`, which detects blocked threads and starts new ones, and `turn_watch::check`.
/// Thread-safe.
class pool_monitor {
 public:
  /// Starts the housekeeping thread. `threads` and `watch` must live until `stop` returns.
  void start(turn_threads& threads, actor_kernel::turn_watch& watch, const std::string& name);
  /// Stops and joins the monitor thread. Runnables from `wake_at` that are not yet due never run.
  void stop();

  /// Schedules `turn` to run at `deadline`; see `actor_executor::wake_at`.
  void wake_at(instant deadline, std::shared_ptr<runnable> turn);
  /// Makes the monitor thread check soon whether the pool has blocked threads or needs more threads.
  void request_check();

 private:
  void run(turn_threads& threads, actor_kernel::turn_watch& watch) noexcept;

  checked_mutex mutex_;
  std::condition_variable changed_;
  std::multimap<instant, std::shared_ptr<runnable>> alarms_ MUSTER_GUARDED_BY(mutex_);
  // True at first, in case some of the pool's initial threads failed to start.
  bool needs_check_ MUSTER_GUARDED_BY(mutex_){true};
  bool is_stopping_ MUSTER_GUARDED_BY(mutex_){false};

  std::thread thread_;
};

}  // namespace muster::os
