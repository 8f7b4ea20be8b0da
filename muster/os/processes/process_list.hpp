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

/// The processes that /proc shows to this one, by ascending pid. Any of them may have ended when this returns.
[[nodiscard]] std::vector<listed_process> list_processes();

/// Empty if the process has ended. It may block for as long as the process waits for its memory.
[[nodiscard]] std::vector<std::string> command_line_of(pid_t pid);

}  // namespace muster::os
