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
  std::vector<std::string> paths{};      ///< of the program, each with a `/`; the first usable one counts
  std::vector<std::string> arguments{};  ///< beginning with the program's name
  std::vector<std::string> variables{};  ///< `NAME=value`
  std::string working_directory{};       ///< empty: that of this process
  std::optional<account> user{};
  std::vector<gid_t> groups{};        ///< with `user`
  file_descriptor standard_output{};  ///< none: that of this process
  file_descriptor standard_error{};   ///< likewise
  rlimit open_files{};
  /// The child appends its /proc/self/stat to this file before it closes the files that it has inherited. So the record
  /// is complete before a killed parent's file locks are released.
  file_descriptor record{};
  std::string configuration{};  ///< a file that the program will probably read
};

struct spawned_process {
  pid_t pid{};
  bool can_read_configuration{true};
};

/// Starts a process and returns when its program is loaded. The process has a process group of its own, default signal
/// handling, /dev/null as its input and no open file but the standard streams. The caller must reap it. `unavailable`
/// names the step that failed; no process is left then. Any thread.
[[nodiscard]] result<spawned_process> spawn(const spawn_request& request);

}  // namespace muster::os
