#pragma once

#include <condition_variable>
#include <functional>
#include <list>
#include <string>
#include <thread>

#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"

namespace muster::os {

/// A changing set of threads, all of which get joined. Each exiting thread joins the one that exited before it, and
/// `join` joins the last. So a thread that still has work to do never waits for another thread's exit. That matters
/// because an exit runs thread-local destructors, which may be slow.
///
/// The threads block signals (thread_start.hpp), but the programs that they start do not (started_programs.hpp). The
/// class is thread-safe.
class thread_group {
 public:
  /// `name` is the thread name that ps and debuggers show.
  explicit thread_group(std::string name) : name_{std::move(name)} {}
  thread_group(const thread_group&) = delete;
  thread_group& operator=(const thread_group&) = delete;
  ~thread_group() { join(); }

  /// Starts a thread that runs `body`, which must not throw. Fails as `try_start_thread` does.
  [[nodiscard]] result<void> start(std::function<void()> body);
  /// Waits until all threads have exited. Do not call it from one of them.
  void join();

 private:
  void on_thread_exit(std::list<std::thread>::iterator entry) noexcept;

  const std::string name_;
  checked_mutex mutex_;
  std::condition_variable all_ended_;
  std::list<std::thread> running_ MUSTER_GUARDED_BY(mutex_);
  std::thread last_ended_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::os
