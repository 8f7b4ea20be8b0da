#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"

namespace muster::sim::nodes {

/// A defect that the simulator injects on purpose, outside the code under test. The simulator's checks must find it.
enum class sabotage : std::uint8_t {
  none,
  loses_reports,        ///< a replica misses some of the nodes' reports about their servers
  loses_plans,          ///< a node misses the updates that add or change its servers
  removes_dropped,      ///< a replica tells a node to delete the data of a server that was only moved (`dropped`)
  overlooks_leftovers,  ///< a restarted node does not find the server processes that are still running
  loses_records,        ///< a restarted node finds those processes, but not what it needs to adopt them
  loses_notifications,  ///< an observer misses some notifications
  loses_answers,        ///< a replica leaves some callers without an answer
  waits_for_files,      ///< a node answers no request for a server while that server's files hang
};
inline constexpr std::size_t sabotage_count = static_cast<std::size_t>(sabotage::waits_for_files) + 1;

[[nodiscard]] std::string_view to_string(sabotage defect) noexcept;

enum class fault : std::uint8_t {
  node_killed,
  node_loses_power,
  node_stopped,  ///< a clean shutdown
  replica_killed,
  replica_stopped,  ///< a clean shutdown
  promotion,        ///< a random replica becomes master
  cut,              ///< for a while, the network blocks one or both directions between a node and a replica
  reset,            ///< some connections close and lose their messages in flight
  server_crash,
  files_hang  ///< for a while, a node's machine finishes no action for one server
};

/// The parameters of one run, drawn from its seed.
struct scenario {
  std::size_t replicas{};
  std::size_t nodes{};
  std::size_t servers{};  ///< how many different server ids the run uses
  duration session_timeout{};
  duration network_delay_max{};
  duration host_delay_max{};  ///< the longest time for a step on a node's machine, such as starting a process
  duration slave_lag_max{};
  duration disable_on_failure{};  ///< how long a failed server stays disabled
  /// The chance that an action on a node's machine fails, or that a server stalls as it starts or stops.
  std::uint64_t failure_percent{};
  duration call_interval{};
  duration fault_interval{};
  duration fault_phase{};     ///< how long the run injects faults
  std::vector<fault> faults;  ///< a random subset, because some bugs show only when other faults are absent

  [[nodiscard]] static scenario from_seed(prng& random, bool is_long);
  [[nodiscard]] std::string describe() const;
};

}  // namespace muster::sim::nodes
