#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "muster/base/instant.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/base/task.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::net {

enum class readiness : std::uint8_t { readable, writable };

/// A Boost.Asio event loop with its own thread, for the transport or a `page_server`. Each callback runs on that
/// thread, at most once, and never inside the call that registers it. Callbacks are dropped while the loop is not
/// running. Thread-safe. Internal to this directory.
class event_loop {
 public:
  event_loop();
  event_loop(const event_loop&) = delete;
  event_loop& operator=(const event_loop&) = delete;
  ~event_loop();

  /// Fails with `limit_exceeded` if the process has too many threads or open files.
  [[nodiscard]] result<void> start(const std::string& thread_name = "cluster-net");
  /// Joins the thread and destroys the waiting callbacks. A callback must not call this.
  void stop();

  void post(task callback);
  void after(duration delay, task callback);
  /// Runs `callback` once the socket is readable or writable. Spurious wake-ups are possible.
  void when_ready(int socket, readiness wanted, task callback);
  /// Stops watching the socket. Call this before closing the socket. A callback that is already queued still runs.
  void forget(int socket);
  /// Finds a host's numeric addresses with `os::name_resolver::resolve`. That uses another thread, so `callback` must
  /// keep this object alive.
  void resolve(const std::string& host, os::name_resolver::callback callback);

 private:
  struct parts;

  checked_mutex mutex_;  // never held while a callback runs or is destroyed
  std::unique_ptr<parts> parts_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::net
