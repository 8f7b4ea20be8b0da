#pragma once

#include <pthread.h>

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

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

  /// Starts a thread that runs `body`, which must not throw. Returns false if the system refuses another thread.
  [[nodiscard]] bool start(std::function<void()> body);
  /// Waits until all threads have exited. Do not call it from one of them.
  void join();

 private:
  struct start_args;
  static void* thread_main(void* raw_args) noexcept;
  void on_thread_exit() noexcept;

  const std::string name_;
  std::mutex mutex_;
  std::condition_variable all_ended_;
  // Guarded by `mutex_`.
  std::size_t alive_count_{0};
  std::optional<pthread_t> last_ended_;
};

}  // namespace muster::os
