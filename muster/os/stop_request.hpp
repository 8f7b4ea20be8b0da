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

  /// Requests the stop. Thread-safe.
  void make() noexcept;
  /// Installs the signal handlers, calls `on_ready`, and blocks until a stop is requested. Only one thread of the
  /// process may wait at a time.
  void wait(const std::function<void()>& on_ready);
  /// Calls `on_ready`, and blocks until `make` is called.
  void wait_without_signals(const std::function<void()>& on_ready);

 private:
  sem_t requests_{};
};

/// Makes SIGINT and SIGTERM end process 1 of a container as they end any other process. The kernel would drop them,
/// because that process has no handler. Returns false, and does nothing, in any other process.
bool obey_stop_signals_as_process_one() noexcept;

}  // namespace muster::os
