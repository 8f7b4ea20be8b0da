#include "sim/nodes/run.hpp"

#include "sim/faults.hpp"
#include "sim/nodes/checker.hpp"
#include "sim/nodes/fault_injector.hpp"
#include "sim/nodes/workload.hpp"

namespace muster::sim::nodes {
namespace {

void run_for(simulated_grid& sim, duration time) {
  const auto end = sim.clock().now() + time;
  while (sim.clock().now() < end && sim.step()) {
  }
}

void end_faults_and_converge(simulated_grid& sim) {
  using std::chrono::seconds;
  sim.run.log_line("sim", "** the faults end");
  sim.run.faults_have_ended = true;
  sim.net.cuts().heal_all();
  for (auto& sim_replica : sim.replicas) sim_replica.start();
  // Wait first: `check_converged` could pass too early, while delayed messages and slow processes are still under way.
  run_for(sim, seconds{10});
  if (step_until(
          sim, [&] { return check_converged(sim).has_value(); }, /*timeout=*/seconds{100}, /*interval=*/seconds{1}))
    return;
  if (const auto outcome = check_converged(sim); !outcome) sim.run.report_violation("{}", outcome.error().message);
}

void expect_located(run_state& run, replica& sim_replica, const machine& host, const std::string& server) {
  sim_replica.locate(server, [&run, &sim_replica, &host, server](const grid::catalog::encoded_proxy& proxy) {
    const auto process = host.processes().find(server);
    if (process == host.processes().end() || proxy != proxy_at(process->second.pid)) {
      run.report_violation("{} cannot locate {}", sim_replica.name(), server);
    }
  });
}

void kill_master_and_locate_all(simulated_grid& sim) {
  if (sim.replicas.size() > 1) sim.replicas[sim.catalog_history.master()].kill();
  for (const auto& sim_node : sim.nodes) {
    for (const auto& status : sim_node.core()->statuses()) {
      if (!status.is_enabled || !status.starts_on_demand) continue;
      for (auto& sim_replica : sim.replicas) {
        if (sim_replica.is_running()) expect_located(sim.run, sim_replica, sim_node.host(), status.id);
      }
    }
  }
  run_for(sim, std::chrono::seconds{1});
  for (const auto& sim_replica : sim.replicas) {
    if (sim_replica.has_open_calls()) {
      sim.run.report_violation("{} has left a locate request without an answer", sim_replica.name());
    }
  }
}

}  // namespace

run_outcome run_seed(std::uint64_t seed, const run_options& options) {
  prng random{seed};
  const auto settings = scenario::from_seed(random, options.is_long);
  trace log{options.trace};
  run_state run{settings, options.defect, random, log};
  run_outcome out;
  out.seed = seed;
  out.scenario = settings.describe();
  run.log_line("sim", "seed {}: {}", seed, out.scenario);

  simulated_grid sim{run};
  start_workload(sim);
  start_faults(sim);
  run_for(sim, settings.fault_phase);
  if (run.violation.empty()) end_faults_and_converge(sim);
  if (run.violation.empty()) kill_master_and_locate_all(sim);

  finish_outcome(out, run.violation, run.clock, log);
  for (const auto& sim_replica : sim.replicas) out.work_done += sim_replica.successful_calls();
  return out;
}

}  // namespace muster::sim::nodes
