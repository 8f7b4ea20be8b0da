#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/worlds.hpp"

namespace muster::sim::placement {

/// Deliberate defects in the simulated programs and their environment, to prove that the checker detects them.
enum class sabotage : std::uint8_t {
  none,
  ignores_majority,  ///< the nodes allow a split brain, but the checker still expects a single instance
  stops_clocks,      ///< the clock of a paused node stops too, so the node does not notice that its lease has expired
  sends_twice,
  drops_messages,
  // With these, every seed relies on the majority of the hosts.
  stops_clocks_of_hosts,  ///< like `stops_clocks`
  restarts_alone,         ///< without `members_min`, a seed that restarts behind a partition forms a second cluster
  // With these, every seed has an arbiter.
  ignores_versions,   ///< a write succeeds although the record has changed
  removes_at_once,    ///< the nodes do not wait for the lease of an evicted node
  trusts_new_record,  ///< they do not wait for the leases from a deleted record
  skips_roll_call,    ///< unlisted nodes never find out that all listed nodes are gone
};

/// The names of the sabotages, in the order of the enumerators.
[[nodiscard]] std::vector<std::string_view> sabotage_names();

/// Simulates a cluster whose nodes host a singleton and entities. The nodes send numbered messages to these actors.
/// The even seeds have an arbiter. More than half of the others rely on the majority of the hosts.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const seed_options& options);

}  // namespace muster::sim::placement
