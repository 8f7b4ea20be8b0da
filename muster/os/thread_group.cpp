#include "muster/os/thread_group.hpp"

#include <utility>

#include "muster/os/signal_stack.hpp"
#include "muster/os/started_programs.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::os {

result<void> thread_group::start(std::function<void()> body) {
  // The new thread locks the mutex before it uses its entry, so the entry is complete by then.
  const mutex_guard lock{mutex_};
  const auto entry = running_.emplace(running_.end());
  auto started = try_start_thread(name_, [this, entry, body = std::move(body)] mutable {
    unblock_signals_in_started_programs();
    const signal_stack for_crash_handlers;
    std::exchange(body, nullptr)();
    on_thread_exit(entry);
  });
  if (!started) {
    running_.erase(entry);
    return fail(std::move(started).error());
  }
  *entry = *std::move(started);
  return {};
}

void thread_group::on_thread_exit(std::list<std::thread>::iterator entry) noexcept {
  std::thread previous;
  {
    const mutex_guard lock{mutex_};
    previous = std::exchange(last_ended_, std::move(*entry));
    running_.erase(entry);
    // Notify before unlocking, because the group may be destroyed right after the unlock. If several threads call
    // `join`, only one of them waits for this thread's exit. Another may return and destroy the group.
    if (running_.empty()) all_ended_.notify_all();
  }
  if (previous.joinable()) previous.join();
}

void thread_group::join() {
  mutex_lock lock{mutex_};
  while (!running_.empty()) all_ended_.wait(lock);
  std::thread last = std::move(last_ended_);
  lock.unlock();
  if (last.joinable()) last.join();
}

}  // namespace muster::os
