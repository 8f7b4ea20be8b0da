#pragma once

#include <pthread.h>
#include <signal.h>

#include <string>
#include <string_view>
#include <thread>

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

/// Sets the thread name that ps and debuggers show. Linux keeps only the first 15 bytes (pthread_setname_np(3)).
inline void set_name(pthread_t thread, std::string_view name) {
  pthread_setname_np(thread, std::string{name.substr(0, 15)}.c_str());
}
inline void set_name(std::thread& thread, std::string_view name) { set_name(thread.native_handle(), name); }

}  // namespace muster::os
