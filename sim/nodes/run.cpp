#include "sim/nodes/run.hpp"

#include "sim/faults.hpp"
#include "sim/nodes/checker.hpp"
#include "sim/nodes/fault_injector.hpp"
#include "sim/nodes/workload.hpp"

namespace muster::sim::nodes {
namespace {

void run_for(grid& all, duration time) {
  const auto end = all.clock().now() + time;
  while (all.clock().now() < end && all.step()) {
  }
}

void end_faults(grid& all) {
  using std::chrono::seconds;
  all.context.log_line("sim", "** the faults end");
  all.context.is_fault_free = true;
  all.net.cuts().heal_all();
  for (auto& ended : all.replicas) ended.start();
  // Wait first: `check_converged` could pass too early, while delayed messages and slow processes are still under way.
  run_for(all, seconds{10});
  if (step_until(
          all, [&] { return check_converged(all).has_value(); }, seconds{100}, seconds{1}))
    return;
  if (const auto verdict = check_converged(all); !verdict) all.context.violate("{}", verdict.error().message);
}

void expect_located(run_state& context, replica& through, const machine& host, const std::string& server) {
  through.locate(server, [&context, &through, &host, server](const catalog::encoded_proxy& proxy) {
    const auto process = host.processes().find(server);
    if (process == host.processes().end() || proxy != proxy_at(process->second.pid)) {
      context.violate("{} cannot locate {}", through.name(), server);
    }
  });
}

void locate_all(grid& all) {
  if (all.replicas.size() > 1) all.replicas[all.committed.master()].kill();
  for (const auto& located : all.nodes) {
    for (const auto& status : located.core()->statuses()) {
      if (!status.is_enabled || !status.starts_on_demand) continue;
      for (auto& through : all.replicas) {
        if (through.is_running()) expect_located(all.context, through, located.host(), status.id);
      }
    }
  }
  run_for(all, std::chrono::seconds{1});
  for (const auto& through : all.replicas) {
    if (through.has_open_calls()) all.context.violate("{} has left a locate request without an answer", through.name());
  }
}

}  // namespace

run_outcome run_seed(std::uint64_t seed, const run_options& options) {
  prng random{seed};
  const auto settings = scenario::from_seed(random, options.is_long);
  trace log{options.trace};
  run_state context{settings, options.defect, random, log};
  run_outcome out;
  out.seed = seed;
  out.scenario = settings.describe();
  context.log_line("sim", "seed {}: {}", seed, out.scenario);

  grid all{context};
  start_workload(all);
  start_faults(all);
  run_for(all, settings.fault_phase);
  if (context.violation.empty()) end_faults(all);
  if (context.violation.empty()) locate_all(all);

  finish_outcome(out, context.violation, context.clock, log);
  for (const auto& counted : all.replicas) out.work_done += counted.successes();
  return out;
}

}  // namespace muster::sim::nodes
