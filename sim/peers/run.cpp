#include "sim/peers/run.hpp"

#include "sim/peers/fault_injector.hpp"
#include "sim/peers/recovery.hpp"
#include "sim/peers/site.hpp"
#include "sim/peers/workload.hpp"

namespace muster::sim::peers {

using std::chrono::milliseconds;

run_outcome run_seed(std::uint64_t seed, const run_options& options) {
  prng random{seed};
  const scenario settings = scenario::of_seed(random, options.is_long);
  trace log{options.trace};
  run_outcome out;
  out.seed = seed;
  out.scenario = settings.describe();

  site all{settings, options.defect, random, log};
  log.line(all.clock().now(), "sim", "seed {}: {}", seed, out.scenario);
  fault_injector faults{all};
  workload callers{all};
  for (node_index i = 0; i < all.size(); ++i) {
    all.start_later(i, milliseconds{random.chance(1, 3) ? static_cast<std::int64_t>(random.below(3000)) : 1});
  }
  callers.begin();
  faults.begin();
  const instant faults_end = all.clock().now() + settings.safety_lasts;
  while (all.clock().now() < faults_end && all.step()) {
  }
  faults.end();
  callers.end();
  recovery after{all, callers};
  if (all.watch().violation().empty()) after.run();
  if (all.watch().violation().empty()) {
    for (node_index i = 0; i < all.size(); ++i) all.watch().listings(i).check_all(all.at(i).driver()->shown());
  }

  close(out, all.watch().violation(), all.clock(), log);
  out.events_of_kind = all.watch().coverage();
  out.achieved = all.watch().listings_told();
  return out;
}

}  // namespace muster::sim::peers
