#pragma once

#include <map>
#include <string>
#include <vector>

#include "muster/grid/node/processes/node_directory.hpp"
#include "muster/grid/node/processes/process_list.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::os {

/// Adds up the CPU time of one server's processes, so that it never falls. The kernel passes the time of an exited
/// process only to a parent that waits for it, so that of an orphan would be lost.
class cpu_counter {
 public:
  /// An earlier process of the node has counted `known_ticks`.
  explicit cpu_counter(std::uint64_t known_ticks = 0) : ticks_{known_ticks} {}

  /// `processes` are all that the server has now, including its zombies.
  void update(const std::vector<listed_process>& processes);
  [[nodiscard]] std::uint64_t ticks() const noexcept { return ticks_; }
  /// As of the last `update`.
  [[nodiscard]] const std::map<process_id, listed_process>& processes() const noexcept { return processes_; }

 private:
  std::uint64_t ticks_;
  std::map<process_id, listed_process> processes_;
};

/// Measures the memory and the CPU time of a node's servers. One thread may use it at a time.
class usage_meter {
 public:
  explicit usage_meter(const node_directory& files);

  /// Fills in the figures of these servers, whose pids are set. It reads all of /proc once.
  [[nodiscard]] node_protocol::usage_report measure(node_protocol::usage_report wanted);

 private:
  /// The server's counter if that has seen its main process, or else a new one.
  [[nodiscard]] cpu_counter counter_for(const std::string& server, process_id main) const;
  void store(std::map<process_id, std::uint64_t> ticks);

  const node_directory& files_;
  std::map<std::string, cpu_counter> counters_;
  /// The content of a file for the node's next process, by main processes. It omits totals that those have themselves.
  std::map<process_id, std::uint64_t> stored_ticks_;
};

}  // namespace muster::os
