#pragma once

#include <pthread.h>
#include <signal.h>

#include <string>
#include <string_view>
#include <thread>

namespace muster::os {

/// Blocks all signals in the current thread while this object exists. Threads started meanwhile inherit the mask, so
/// signals reach only the thread of the `signal_listener` (signals.hpp).
class scoped_signal_block {
 public:
  scoped_signal_block() {
    sigset_t all_signals;
    sigfillset(&all_signals);
    pthread_sigmask(SIG_SETMASK, &all_signals, &old_mask_);
  }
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
