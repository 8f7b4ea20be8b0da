#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

namespace muster::os {

struct listed_process {
  pid_t pid{};
  pid_t parent{};
  pid_t group{};
  std::string name{};  ///< the first 15 bytes of its program's file name
};

/// Returns the processes that are visible in /proc, by ascending pid. Any of them may have ended when this returns.
[[nodiscard]] std::vector<listed_process> list_processes();

/// Returns an empty list if the process has ended. The kernel reads the command line from that process's memory, so the
/// call may block while that memory is locked or being paged in.
[[nodiscard]] std::vector<std::string> command_line_of(pid_t pid);

}  // namespace muster::os
