#pragma once

#include <pthread.h>
#include <signal.h>

#include <functional>
#include <future>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <type_traits>
#include <utility>

#include "muster/base/refused.hpp"
#include "muster/base/result.hpp"
#include "muster/base/thread_limit.hpp"

namespace muster::os {

inline sigset_t all_signals() noexcept {
  sigset_t out;
  sigfillset(&out);
  return out;
}

/// All signals except those that are directed at the thread that causes them: faults and profiler ticks. If a fault's
/// signal is blocked, the kernel kills the process without calling the handler.
inline sigset_t signals_for_the_process() noexcept {
  sigset_t out = all_signals();
  for (const int own : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGABRT, SIGSYS, SIGPROF, SIGVTALRM})
    sigdelset(&out, own);
  return out;
}

/// Blocks signals in the current thread while this object exists. Threads started meanwhile inherit the mask, so these
/// signals reach only the program's own threads, or the `signal_listener` (signals.hpp).
class scoped_signal_block {
 public:
  scoped_signal_block() : scoped_signal_block{signals_for_the_process()} {}
  explicit scoped_signal_block(const sigset_t& blocked) { pthread_sigmask(SIG_SETMASK, &blocked, &old_mask_); }
  scoped_signal_block(const scoped_signal_block&) = delete;
  scoped_signal_block& operator=(const scoped_signal_block&) = delete;
  ~scoped_signal_block() { pthread_sigmask(SIG_SETMASK, &old_mask_, nullptr); }

 private:
  sigset_t old_mask_{};
};

/// If a thread sets this, `start_thread` calls it there before it throws. A daemon uses it to exit without running the
/// destructors of its half-built parts, whose other threads are already at work.
inline thread_local std::function<void(const error&)> on_thread_refused;

/// Starts a thread with the process's signals blocked. All of Muster's threads start here. `name` is what ps and
/// debuggers show; Linux keeps its first 15 bytes (pthread_setname_np(3)). Fails with `limit_exceeded`.
template <typename Thread = std::thread, typename Body>
[[nodiscard]] result<Thread> try_start_thread(std::string_view name, Body&& body) {
  const scoped_signal_block signal_block;
  try {
    Thread started{std::forward<Body>(body)};
    pthread_setname_np(started.native_handle(), std::string{name.substr(0, 15)}.c_str());
    return started;
  } catch (const std::system_error& failure) {
    return fail(errc::limit_exceeded, "cannot start the thread '{}' ({}); {}", name, failure.what(),
                thread_limit_advice);
  }
}

/// Like `try_start_thread`, but throws `refused`.
template <typename Thread = std::thread, typename Body>
[[nodiscard]] Thread start_thread(std::string_view name, Body&& body) {
  auto started = try_start_thread<Thread>(name, std::forward<Body>(body));
  if (started) return *std::move(started);
  if (on_thread_refused) on_thread_refused(started.error());
  throw refused{started.error()};
}

/// The result of a call that runs on its own thread. The destructor waits for the call.
template <typename T>
struct pending_call : std::future<T> {
  std::jthread thread;
};

/// Like `std::async`, but starts its thread with `start_thread`.
template <typename Call>
[[nodiscard]] pending_call<std::invoke_result_t<Call>> start_call(std::string_view name, Call call) {
  std::packaged_task<std::invoke_result_t<Call>()> task{std::move(call)};
  return {task.get_future(), start_thread<std::jthread>(name, std::move(task))};
}

}  // namespace muster::os
