#pragma once

#include <memory>
#include <optional>
#include <unordered_map>

#include "muster/base/instant.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/base/task.hpp"
#include "muster/os/file.hpp"
#include "muster/os/pool/turn_schedule.hpp"

namespace muster::os {

/// Lets the idle threads of an `actor_pool` wait for sockets. All of them wait in one epoll(7) instance, and the kernel
/// wakes one for each event. That thread may go on to run user code, because the others still wait.
///
/// Thread-safe. It may outlive its pool; no callback runs then.
class socket_poller {
 public:
  /// Fails with `limit_exceeded` if the process has too many open files.
  [[nodiscard]] static result<std::shared_ptr<socket_poller>> make();

  /// Runs `callback` once, on a pool thread and with priority over user actors, when the socket has input or has
  /// failed. The callback must not block, and may find nothing to read. Returns false if the kernel cannot watch
  /// another socket.
  ///
  /// Set `is_drained` if the socket's previous callback has read all the input that had arrived. That usually saves a
  /// system call, but input that the callback has left unread may then go unnoticed.
  [[nodiscard]] bool when_readable(int socket, task callback, bool is_drained = false);
  /// Stops watching the socket. Call this before closing it. A callback that is already queued still runs.
  void forget(int socket);

  struct events {
    turn_queue turns{};  ///< the callbacks of the ready sockets; the caller must run each, which then deletes itself
    bool was_interrupted{false};
    bool has_event{false};  ///< also true if a socket had input but no waiting callback

    [[nodiscard]] bool empty() const noexcept { return !has_event; }
  };
  /// Waits for events on one of the pool's threads. May return early without events.
  [[nodiscard]] events wait(std::optional<duration> timeout);
  /// Wakes one thread in `wait`, or the next thread to call `wait`. Several calls before that thread wakes count as
  /// one.
  void interrupt() const noexcept;

 private:
  struct watch {
    std::unique_ptr<runnable> callback;  ///< null unless a callback waits
    /// The socket is watched edge-triggered, and a callback has seen each of its events. So epoll will report further
    /// input without being asked again.
    bool is_armed{false};
  };

  socket_poller();

  const file_descriptor epoll_;
  const file_descriptor interrupter_;
  checked_mutex mutex_;
  std::unordered_map<int, watch> watches_ MUSTER_GUARDED_BY(mutex_);  // the sockets that are registered with `epoll_`
};

}  // namespace muster::os
