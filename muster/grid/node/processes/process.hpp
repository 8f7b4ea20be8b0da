#pragma once

#include <sys/types.h>

#include "muster/base/result.hpp"
#include "muster/grid/node/processes/process_list.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::node::processes {

/// A handle to a server's process. It uses a pidfd, so its signals cannot reach a later process with the same pid.
/// The destructor leaves the process running.
class process {
 public:
  /// Opens a handle to a process. Fails with `not_found` if no process has the pid.
  [[nodiscard]] static result<process> open(pid_t pid);
  /// Like `open(pid_t)`, but also fails with `not_found` if another process has reused the pid.
  [[nodiscard]] static result<process> open(const process_id& id);
  /// Fails if this machine does not let the calling process use pidfds. The message names the cause.
  [[nodiscard]] static result<void> check_support();

  [[nodiscard]] pid_t pid() const { return pid_; }
  /// The pidfd. It becomes readable when the process has exited.
  [[nodiscard]] int fd() const { return fd_.get(); }
  [[nodiscard]] bool has_ended() const;

  /// Sends a signal. It is not an error if the process has already exited.
  [[nodiscard]] result<void> signal(int number) const;

 private:
  process(pid_t id, os::file_descriptor opened) : pid_{id}, fd_{std::move(opened)} {}

  pid_t pid_;
  os::file_descriptor fd_;
};

}  // namespace muster::grid::node::processes
