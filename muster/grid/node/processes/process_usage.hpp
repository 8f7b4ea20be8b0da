#pragma once

#include <map>
#include <string>
#include <vector>

#include "muster/grid/node/processes/node_directory.hpp"
#include "muster/grid/node/processes/process_list.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::grid::node::processes {

/// Adds up the CPU time of one server's processes in a monotonic counter. A plain sum would lose the time of exited
/// orphans, because the kernel credits a process's time only to the parent that reaps it.
class cpu_counter {
 public:
  /// `known_ticks` is the CPU time that was counted before the node restarted.
  explicit cpu_counter(std::uint64_t known_ticks = 0) : ticks_{known_ticks} {}

  /// Adds the CPU time used since the last call. `processes` lists all current processes of the server, including
  /// zombies.
  void update(const std::vector<listed_process>& processes);
  [[nodiscard]] std::uint64_t ticks() const noexcept { return ticks_; }
  /// The server's processes at the last `update`.
  [[nodiscard]] const std::map<process_id, listed_process>& processes() const noexcept { return processes_; }

 private:
  std::uint64_t ticks_;
  std::map<process_id, listed_process> processes_;
};

/// Measures the memory and the CPU time of a node's servers. One thread may use it at a time.
class usage_meter {
 public:
  explicit usage_meter(const node_directory& files);

  /// Fills in the memory and CPU usage of the servers in `wanted`, whose pids must be set. Scans /proc once.
  [[nodiscard]] protocol::usage_report measure(protocol::usage_report wanted);

 private:
  /// Returns the server's counter if it already covers the process `main`, or else a new counter.
  [[nodiscard]] cpu_counter counter_for(const std::string& server, process_id main) const;
  void store(std::map<process_id, std::uint64_t> ticks);

  const node_directory& files_;
  std::map<std::string, cpu_counter> counters_;
  /// The total CPU time of each server, keyed by its main process, as saved for the next node process. A server is
  /// omitted if its total does not exceed the CPU time of its main process.
  std::map<process_id, std::uint64_t> stored_ticks_;
};

}  // namespace muster::grid::node::processes
