#pragma once

#include <sys/resource.h>
#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/os/base/file.hpp"
#include "muster/os/processes/account.hpp"

namespace muster::os {

/// Describes a new process completely, so that the child has nothing to look up or allocate.
struct spawn_request {
  std::vector<std::string> paths{};      ///< paths to try for the program, in order; each contains a `/`
  std::vector<std::string> arguments{};  ///< beginning with the program's name
  std::vector<std::string> variables{};  ///< `NAME=value`
  std::string working_directory{};       ///< if empty, it is inherited from this process
  std::optional<account> user{};
  std::vector<gid_t> groups{};        ///< the supplementary groups; used only if `user` is set
  file_descriptor standard_output{};  ///< if not open, it is inherited from this process
  file_descriptor standard_error{};   ///< likewise
  rlimit open_files{};                ///< the child's RLIMIT_NOFILE
  /// The file from which a restarted node daemon learns of the process. The child appends its /proc/self/stat to this
  /// file, and only then closes its inherited files, which hold the parent's file locks. So if the parent (the node
  /// daemon) is killed, a restarted node gets those locks only after the child has written this file.
  file_descriptor record{};
  std::string configuration{};  ///< the program's configuration file; the child tests if it can read it
};

struct spawned_process {
  pid_t pid{};
  bool can_read_configuration{true};
};

/// Starts a process and returns when its program is loaded. The process has a process group of its own, default signal
/// handling, /dev/null as its input and no open file but the standard streams. The caller must reap it. On failure, the
/// error is `unavailable` and names the step that failed, and no process is left. Any thread may call it.
[[nodiscard]] result<spawned_process> spawn(const spawn_request& request);

}  // namespace muster::os
