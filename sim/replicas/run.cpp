#include "sim/replicas/run.hpp"

#include "sim/replicas/cluster.hpp"
#include "sim/replicas/fault_injector.hpp"
#include "sim/replicas/recovery.hpp"

namespace muster::sim::replicas {

using std::chrono::milliseconds;

run_outcome run_seed(std::uint64_t seed, const run_options& options) {
  prng random{seed};
  scenario settings = scenario::from_seed(random, options.is_long);
  if (options.has_arbiter) settings.add_arbiter(random);
  // Every fourth seed renews periodically, as with Kubernetes. In another one, the master switches between the two
  // modes at random, as if a replica of 0.9.0 came and went.
  settings.options.may_idle = seed % 4 != 0;
  bool has_old_replicas = seed % 4 == 1;
  settings.options.do_replicas_run = [&](release) { return !has_old_replicas || random.chance(2, 3); };
  prng command_random{~seed};  // so that a seed without commands keeps its run
  if (options.defect == sabotage::none && options.has_commands) settings.add_commands(command_random);
  trace log{options.trace};
  run_outcome out;
  out.seed = seed;
  out.scenario = settings.describe();

  cluster simulation{settings, options.defect, random, log};
  log.line(simulation.clock().now(), "sim", "seed {}: {}", seed, out.scenario);
  fault_injector faults{simulation, options.defect};
  for (node_index i = 0; i < simulation.size(); ++i) {
    const bool is_master = i == 0 && !settings.options.can_bootstrap;
    simulation.desired(i).options.role = is_master ? grid::replication::role::master : grid::replication::role::slave;
    simulation.start_later(i, milliseconds{random.chance(1, 3) ? static_cast<std::int64_t>(random.below(3000)) : 1});
  }
  simulation.begin_calls();
  faults.begin();
  const instant faults_end = simulation.clock().now() + settings.safety_duration;
  while (simulation.clock().now() < faults_end && simulation.step()) {
  }
  faults.end();
  has_old_replicas = false;
  simulation.end_calls();
  bool must_keep_confirmed = settings.policy == operator_policy::careful;
  if (simulation.checks().violation().empty()) {
    if (options.has_arbiter) {
      must_keep_confirmed = recovery{simulation}.run_with_arbiter() && !settings.forces_commands;
    } else {
      recovery{simulation}.run();
    }
  }
  if (simulation.checks().violation().empty()) {
    for (node_index i = 0; i < simulation.size(); ++i) {
      simulation.checks().check_full_state(i);
      simulation.checks().check_at_end(i, must_keep_confirmed);
    }
  }

  finish_outcome(out, simulation.checks().violation(), simulation.clock(), log);
  out.events_of_kind = simulation.event_counts();
  out.work_done = simulation.checks().confirmed_count();
  return out;
}

}  // namespace muster::sim::replicas
