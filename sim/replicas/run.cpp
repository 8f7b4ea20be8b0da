#include "sim/replicas/run.hpp"

#include "sim/replicas/cluster.hpp"
#include "sim/replicas/fault_injector.hpp"
#include "sim/replicas/recovery.hpp"

namespace muster::sim::replicas {

using std::chrono::milliseconds;

run_outcome run_seed(std::uint64_t seed, const run_options& options) {
  prng random{seed};
  const scenario settings = scenario::of_seed(random, options.is_long);
  trace log{options.trace};
  run_outcome out;
  out.seed = seed;
  out.scenario = settings.describe();

  cluster all{settings, options.defect, random, log};
  log.line(all.clock().now(), "sim", "seed {}: {}", seed, out.scenario);
  fault_injector faults{all, options.defect};
  for (node_index i = 0; i < all.size(); ++i) {
    all.intended(i).order.role = i == 0 ? replication::role::master : replication::role::slave;
    all.start_later(i, milliseconds{random.chance(1, 3) ? static_cast<std::int64_t>(random.below(3000)) : 1});
  }
  all.begin_calls();
  faults.begin();
  const instant faults_end = all.clock().now() + settings.safety_lasts;
  while (all.clock().now() < faults_end && all.step()) {
  }
  faults.end();
  all.end_calls();
  if (all.watch().violation().empty()) recovery{all}.run();
  if (all.watch().violation().empty()) {
    for (node_index i = 0; i < all.size(); ++i) {
      all.watch().check_deeply(i);
      all.watch().check_finally(i, settings.habit == operator_habit::careful);
    }
  }

  close(out, all.watch().violation(), all.clock(), log);
  out.events_of_kind = all.events();
  out.achieved = all.watch().answered();
  return out;
}

}  // namespace muster::sim::replicas
