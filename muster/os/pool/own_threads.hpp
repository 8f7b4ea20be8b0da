#pragma once

#include <condition_variable>
#include <memory>
#include <string>
#include <unordered_map>

#include "muster/actor/executor.hpp"
#include "muster/actor/kernel/turn_watch.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/os/thread_group.hpp"

namespace muster::os {

/// Dedicated threads, one for each runnable that was passed to `admit`. Thread-safe.
class own_threads {
 public:
  /// `name` is the name of the threads. `pool` is the address of the thread pool that runs the other actors. It is
  /// never dereferenced, only passed on to `next_slot::run`, which uses it to tell pools apart.
  own_threads(std::string name, const void* pool, actor_kernel::turn_watch& watch)
      : pool_{pool}, watch_{watch}, threads_{std::move(name)} {}
  own_threads(const own_threads&) = delete;
  own_threads& operator=(const own_threads&) = delete;
  ~own_threads() { join(); }

  /// Starts the thread of `owner`, or fails with `limit_exceeded`.
  [[nodiscard]] result<void> admit(const runnable& owner);
  /// Ends the thread of `owner`. A call of `owner.run()` that is in progress or scheduled finishes first.
  void dismiss(const runnable& owner);
  /// Makes the thread of `owner` call `owner.run()` once.
  void execute(runnable& owner);
  /// Ends all dedicated threads, and waits until they have exited.
  void join();

 private:
  struct thread_state {
    std::condition_variable changed{};
    runnable* scheduled{nullptr};
    bool is_dismissed{false};
  };
  void work(thread_state& state) noexcept;

  const void* const pool_;
  actor_kernel::turn_watch& watch_;
  checked_mutex mutex_;
  // The mutex guards the states too. Each thread shares ownership of its state, because `dismiss` erases the entry
  // before the thread has ended.
  std::unordered_map<const runnable*, std::shared_ptr<thread_state>> states_ MUSTER_GUARDED_BY(mutex_);
  thread_group threads_;
};

}  // namespace muster::os
