#pragma once

#include <sys/types.h>

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <vector>

#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"

namespace muster::grid::node::processes {

struct process_exit {
  bool has_failed{};
  std::string cause;  ///< how the process exited, such as "exit code 3" or "signal SIGSEGV"
  bool has_exited_with_0{};
  std::optional<int> exit_code{};  ///< nullopt if a signal killed the process
};

/// Reaps this process's children, and makes it a subreaper, which inherits orphaned descendants. Unless this is process
/// 1, it skips children in this process's own group, because a plug-in may wait for them. A process has one reaper at a
/// time. Any thread may call it.
class child_reaper {
 public:
  /// A request to keep the exit status of one process.
  struct claim {
    pid_t pid{};
    std::optional<process_exit> exit{};  ///< guarded by the reaper's mutex
  };

  /// Returns an eventfd that becomes readable when a child exits. Some thread must leave SIGCHLD unblocked.
  [[nodiscard]] static result<int> start();

  /// Hold the returned lock from before starting a child until `claim_exit` is called, so that the child's exit status
  /// is not lost.
  [[nodiscard]] std::shared_lock<std::shared_mutex> protect_new_child() { return std::shared_lock{starts_}; }
  [[nodiscard]] std::shared_ptr<claim> claim_exit(pid_t pid);
  /// Releases the claim and returns the exit status. Returns nullopt if the process is still running, or was not a
  /// child of this process.
  [[nodiscard]] std::optional<process_exit> take_exit(claim& claimed);

  /// The children without a claim, which include the orphans that this process has inherited.
  [[nodiscard]] std::vector<pid_t> unclaimed_children();

  /// Reaps the children that have exited. Returns false if some cannot be reaped yet; then call it again soon.
  [[nodiscard]] bool reap_ended();

 private:
  std::shared_mutex starts_;  // tidy: allow, because it guards no data, and `protect_new_child` hands out its lock
  checked_mutex mutex_;
  /// The claims on processes that are not reaped yet.
  std::map<pid_t, std::shared_ptr<claim>> claims_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::grid::node::processes
