#include "sim/nodes/fault_injector.hpp"

#include "sim/faults.hpp"

namespace muster::sim::nodes {
namespace {

void restart_later(simulated_grid& sim, replica& sim_replica) {
  sim.clock().after(fault_length(sim.run.random, std::chrono::seconds{6}), [&sim_replica] { sim_replica.start(); });
}

// Simulates a promotion that loses no committed change. Kills the old master and the successor, and later restarts the
// successor as master and the old master as a slave.
void promote(simulated_grid& sim, node_index successor) {
  for (const auto index : {sim.catalog_history.master(), successor}) {
    sim.replicas[index].kill();
    restart_later(sim, sim.replicas[index]);
  }
  sim.run.log_line(sim.replicas[successor].name(), "** is promoted");
  sim.catalog_history.promote(successor);
}

void cut_link(simulated_grid& sim, node_index from, node_index to) {
  const bool is_mutual = sim.run.random.chance(1, 2);
  if (sim.run.random.chance(1, 2)) std::swap(from, to);
  const auto set_cut = [&sim, from, to, is_mutual](bool is_cut) {
    sim.run.log_line("net", "** {} {} {} {}", is_cut ? "cuts" : "heals", from, is_mutual ? "<->" : "->", to);
    sim.net.cuts().set_cut(from, to, is_cut);
    if (is_mutual) sim.net.cuts().set_cut(to, from, is_cut);
  };
  set_cut(/*is_cut=*/true);
  sim.clock().after(fault_length(sim.run.random, std::chrono::seconds{14}), [set_cut] { set_cut(/*is_cut=*/false); });
}

void inject_fault(simulated_grid& sim, fault kind) {
  const auto node_number = sim.run.random.below(sim.nodes.size());
  const auto replica_number = sim.run.random.below(sim.replicas.size());
  auto& random_node = sim.nodes[node_number];
  auto& random_replica = sim.replicas[replica_number];
  switch (kind) {
    case fault::node_killed: random_node.kill(); break;
    case fault::node_loses_power: random_node.lose_power(); break;
    case fault::node_stopped: random_node.stop(); break;
    case fault::replica_killed:
      random_replica.kill();
      restart_later(sim, random_replica);
      break;
    case fault::replica_stopped:
      random_replica.stop();
      restart_later(sim, random_replica);
      break;
    case fault::promotion: promote(sim, replica_number); break;
    case fault::cut: cut_link(sim, replica_number, sim.replicas.size() + node_number); break;
    case fault::reset:
      sim.run.log_line("net", "** resets connections");
      sim.net.reset_some();
      break;
    case fault::server_crash: random_node.host().crash(sim.catalog_history.random_server_id()); break;
    case fault::files_hang: {
      const auto server = sim.catalog_history.random_server_id();
      random_node.hang_files(server, fault_length(sim.run.random, std::chrono::seconds{40}));
      break;
    }
  }
}

}  // namespace

void start_faults(simulated_grid& sim) {
  sim.clock().after(until_next_fault(sim.run.random, sim.run.settings.fault_interval), [&sim] {
    const auto& faults = sim.run.settings.faults;
    if (sim.run.faults_have_ended || faults.empty()) return;
    inject_fault(sim, faults[sim.run.random.below(faults.size())]);
    start_faults(sim);
  });
}

}  // namespace muster::sim::nodes
