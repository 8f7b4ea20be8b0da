#pragma once

#include <semaphore.h>

#include <functional>

namespace muster::os {

/// Lets one thread wait until another asks the program to stop, or until SIGINT or SIGTERM does. Unlike a
/// `signal_listener`, it needs no signal to be blocked beforehand. So before and after the wait, Ctrl-C works as usual.
class stop_request {
 public:
  stop_request() noexcept;
  stop_request(const stop_request&) = delete;
  stop_request& operator=(const stop_request&) = delete;
  ~stop_request();

  /// Any thread may call it.
  void make() noexcept;
  /// Calls `on_ready` once the signals are handled, and blocks. One thread of the process may wait at a time.
  void wait(const std::function<void()>& on_ready);

 private:
  sem_t requests_{};
};

}  // namespace muster::os
