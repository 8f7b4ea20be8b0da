#pragma once

#include <sys/resource.h>
#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/node/processes/account.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::node::processes {

/// Describes a new process completely, so that the child has nothing to look up or allocate.
struct spawn_request {
  std::vector<std::string> paths{};      ///< paths to try for the program, in order; each contains a `/`
  std::vector<std::string> arguments{};  ///< beginning with the program's name
  std::vector<std::string> variables{};  ///< `NAME=value`
  std::string working_directory{};       ///< if empty, it is inherited from this process
  std::optional<account> user{};
  std::vector<gid_t> groups{};            ///< the supplementary groups; used only if `user` is set
  os::file_descriptor standard_output{};  ///< if not open, it is inherited from this process
  os::file_descriptor standard_error{};   ///< if not open, it is inherited from this process
  rlimit open_files{};                    ///< the child's RLIMIT_NOFILE
  /// The number that ties the process to its server (see process_tag.hpp), or 0. The child inherits the node daemon's
  /// lock on the data directory, and holds it until it has its tag. So even if the daemon is killed during `spawn`,
  /// the next daemon finds the child.
  std::uint64_t tag{};
  std::string configuration{};      ///< path of the configuration file; the child tests whether it can read the file
  instant deadline{instant_never};  ///< the program does not start after this time, even if this process has exited
};

struct spawned_process {
  pid_t pid{};
  bool can_read_configuration{true};  ///< whether the child could read `spawn_request::configuration`
  std::string warning{};              ///< a warning about the start; `spawn` leaves it for its caller to fill in
};

/// Starts a process and returns when its exec has succeeded. The process has a process group of its own, no controlling
/// terminal, default signal handling, /dev/null as its input and no open file but the standard streams. The caller must
/// reap it. After a failure no process is left. The error is `limit_exceeded` if no process could be created, and
/// `timed_out` after the deadline. Otherwise it is `unavailable`, and names the step that failed. Any thread may call
/// `spawn`. Some file systems keep even a killed child waiting, so the call can outlast its deadline.
[[nodiscard]] result<spawned_process> spawn(const spawn_request& request);

}  // namespace muster::grid::node::processes
