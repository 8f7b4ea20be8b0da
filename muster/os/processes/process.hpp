#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

#include "muster/base/result.hpp"
#include "muster/os/base/file.hpp"

namespace muster::os {

struct process_exit {
  bool has_failed{};
  std::string cause;  ///< "exit code 3", "signal SIGSEGV"
};

/// A process of a server, held by a pidfd: signals cannot reach a later process with the same pid.
/// The destructor leaves it running.
class process {
 public:
  /// Assumes that the process leads its process group. Fails with `not_found` if no process has the pid.
  [[nodiscard]] static result<process> open(pid_t pid);

  [[nodiscard]] pid_t pid() const { return pid_; }
  /// The pidfd. It becomes readable when the process has ended.
  [[nodiscard]] int fd() const { return fd_.get(); }
  [[nodiscard]] bool has_ended() const;

  /// SIGKILL goes to the whole group, because a wrapper script cannot pass it on to its children. Other signals go only
  /// to the process. It is not an error if the process has ended.
  [[nodiscard]] result<void> signal(int number) const;

  /// Call it once, after the process has ended. The exit status is known only if the process is a child of the calling
  /// process.
  [[nodiscard]] process_exit reap() const;
  /// Sends SIGTERM to one process that is left in the group, and returns that process. Call it after `reap`.
  [[nodiscard]] std::optional<process> terminate_next_in_group() const;

 private:
  process(pid_t id, file_descriptor opened) : pid_{id}, group_{id}, fd_{std::move(opened)} {}

  pid_t pid_;
  pid_t group_;
  file_descriptor fd_;
};

}  // namespace muster::os
