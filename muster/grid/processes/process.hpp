#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

#include "muster/base/result.hpp"
#include "muster/os/file.hpp"

namespace muster::os {

struct process_exit {
  bool has_failed{};
  std::string cause;  ///< "exit code 3", "signal SIGSEGV"
};

/// A handle to a server's process. It uses a pidfd, so its signals cannot reach a later process with the same pid.
/// The destructor leaves the process running.
class process {
 public:
  /// Assumes that the process leads its process group. Fails with `not_found` if no process has the pid.
  [[nodiscard]] static result<process> open(pid_t pid);

  [[nodiscard]] pid_t pid() const { return pid_; }
  /// The pidfd. It becomes readable when the process has ended.
  [[nodiscard]] int fd() const { return fd_.get(); }
  [[nodiscard]] bool has_ended() const;

  /// SIGKILL goes to the whole process group, because the process may be a wrapper script, which cannot pass SIGKILL on
  /// to its children. Other signals go only to the process. It is not an error if the process has ended.
  [[nodiscard]] result<void> signal(int number) const;

  /// Collects the exit status. Call this function once, after the process has ended. The status is known only if the
  /// process is a child of the calling process.
  [[nodiscard]] process_exit reap() const;
  /// Sends SIGTERM to any one process that remains in the process group, and returns that process. Call `reap` first.
  /// To end the whole group, wait for the returned process to end, and repeat both calls on it until none is returned.
  [[nodiscard]] std::optional<process> terminate_next_in_group() const;

 private:
  process(pid_t id, file_descriptor opened) : pid_{id}, group_{id}, fd_{std::move(opened)} {}

  pid_t pid_;
  pid_t group_;
  file_descriptor fd_;
};

}  // namespace muster::os
