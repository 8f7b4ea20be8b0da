#include "sim/peers/run.hpp"

#include "sim/peers/fault_injector.hpp"
#include "sim/peers/recovery.hpp"
#include "sim/peers/run_state.hpp"
#include "sim/peers/workload.hpp"

namespace muster::sim::peers {

using std::chrono::milliseconds;

run_outcome run_seed(std::uint64_t seed, const run_options& options) {
  prng random{seed};
  const scenario settings = scenario::from_seed(random, options.is_long);
  trace log{options.trace};
  run_outcome out;
  out.seed = seed;
  out.scenario = settings.describe();

  run_state simulation{settings, options.defect, random, log};
  log.line(simulation.clock().now(), "sim", "seed {}: {}", seed, out.scenario);
  fault_injector faults{simulation};
  workload calls{simulation};
  for (node_index i = 0; i < simulation.size(); ++i) {
    simulation.start_later(i, milliseconds{random.chance(1, 3) ? static_cast<std::int64_t>(random.below(3000)) : 1});
  }
  calls.begin();
  faults.begin();
  const instant faults_end = simulation.clock().now() + settings.safety_duration;
  while (simulation.clock().now() < faults_end && simulation.step()) {
  }
  faults.end();
  calls.end();
  recovery final_phase{simulation, calls};
  if (simulation.checks().violation().empty()) final_phase.run();
  if (simulation.checks().violation().empty()) {
    for (node_index i = 0; i < simulation.size(); ++i) {
      simulation.checks().listings(i).check_all(simulation.at(i).driver()->published());
    }
  }

  finish_outcome(out, simulation.checks().violation(), simulation.clock(), log);
  out.events_of_kind = simulation.checks().coverage();
  out.work_done = simulation.checks().listings_sent();
  return out;
}

}  // namespace muster::sim::peers
