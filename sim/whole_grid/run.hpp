#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/outcome.hpp"
#include "sim/worlds.hpp"

namespace muster::sim::whole_grid {

/// Defects that the simulator can inject on purpose, outside the code under test. The run must find each of them.
enum class sabotage : std::uint8_t {
  none,
  hides_terms,            ///< replicas do not show nodes their history
  hides_missing_changes,  ///< nodes do not tell replicas what these lack
  node_forgets_grid,      ///< a node's file about its grid is never written
  node_loses_plans,       ///< nor is that with its plans
  forces_copies,          ///< a restored database starts with --force
  ignores_disks,          ///< no daemon watches its disk from outside
  stops_on_failure,       ///< an agent whose replica fails stops its programs
  loses_revocations,      ///< no daemon writes its file of revocations
  writes_back_blindly,    ///< an operator who scales does not say what was read
  forgets_rollouts,       ///< no master goes on with the rollout of another
  updates_at_once,        ///< an update does not roll
  forgets_named_ports,    ///< a node adopts its programs without their named ports
  forces_drains,          ///< a drain does not protect the last instance
  accepts_outages,        ///< nor does a rollout
  // Only the world `status` finds these.
  probes_no_ports,   ///< replicas do not call each other's ports
  hides_unreached,   ///< nodes do not tell which replicas they cannot use
  hides_settings,    ///< replicas do not report their settings
  invents_settings,  ///< each replica reports another datacenter
};
/// The names of the sabotages, in the order of the enumerators.
[[nodiscard]] std::vector<std::string_view> sabotage_names();

/// Such a run loses no data and no machine, and its operator only deploys, drains, reloads and switches over. So it
/// tests the promise that the grid heals by itself, which the other runs often have to waive.
[[nodiscard]] constexpr bool has_only_ordinary_faults(std::uint64_t seed) noexcept { return seed % 13 >= 4; }

/// Runs three servers and three plain agents, with an arbiter for every third seed. An `administrator` works on them
/// while a `fault_injector` strikes. Then the faults end, and the administrator's `remedies` must heal the grid. Every
/// fourth seed has roles, and a `theft`, and every fifth has `releases`, which begin with a `rollout_drill`. One in
/// seven has plain registries and nodes. The `checker` has the other promises. `run_outcome::events_of_kind` counts
/// each `grid::services::problems::kind`.
[[nodiscard]] run_outcome run_seed(std::uint64_t seed, const seed_options& options);

/// The world `status` runs the same machines without faults, but in random `circumstances`. The `status_oracle` has its
/// promises.
[[nodiscard]] run_outcome run_status_seed(std::uint64_t seed, const seed_options& options);

}  // namespace muster::sim::whole_grid
