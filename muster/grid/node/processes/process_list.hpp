#pragma once

#include <sys/types.h>

#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace muster::grid::node::processes {

/// Identifies a process until the machine restarts. Older processes sort first.
struct process_id {
  std::uint64_t start_ticks{};
  pid_t pid{};

  friend auto operator<=>(const process_id&, const process_id&) = default;
};

struct listed_process {
  pid_t pid{};
  pid_t parent{};
  pid_t group{};
  std::string name{};  ///< the first 15 bytes of its program's file name
  std::uint64_t start_ticks{};
  std::size_t thread_count{};
  bool has_ended{false};            ///< it is a zombie
  std::uint64_t tag{};              ///< identifies the process's server (process_tag.hpp); set only in listings
  std::uint64_t processor_ticks{};  ///< CPU time, including that of the children that it has reaped
  std::uint64_t children_ticks{};   ///< the children's share of `processor_ticks`
  std::uint64_t resident_pages{};

  [[nodiscard]] process_id id() const { return {start_ticks, pid}; }
};

/// The content of /proc/<pid>/<name>, up to 4 KiB. Empty if it cannot be read.
[[nodiscard]] std::string read_proc_file(pid_t pid, std::string_view name);
/// Parses the content of /proc/<pid>/stat.
[[nodiscard]] std::optional<listed_process> parse_process(const std::string& stat_line);
[[nodiscard]] std::optional<listed_process> read_process(pid_t pid);

/// Returns the living processes that are visible in /proc, the oldest first. Any of them may have exited when this
/// returns. If a process forks and exits during the call, the list has the process or its child.
[[nodiscard]] std::vector<listed_process> list_processes();
/// Like `list_processes`, but reads only the processes that `roots` returns, and their descendants. `roots` may be
/// called several times. On a kernel without /proc/<pid>/task/<tid>/children, it lists all processes.
[[nodiscard]] std::vector<listed_process> list_process_trees(const std::function<std::vector<pid_t>()>& roots);
/// The children of all threads of the process. If one of them is reaped during the call, another may be missing.
[[nodiscard]] std::vector<pid_t> children_of(pid_t pid);

/// Returns the process's arguments, or an empty list if it has exited. The kernel reads the command line from that
/// process's memory, so the call may block while that memory is locked or being paged in.
[[nodiscard]] std::vector<std::string> command_line_of(pid_t pid);

}  // namespace muster::grid::node::processes
