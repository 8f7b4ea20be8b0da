#include "sim/nodes/fault_injector.hpp"

#include "sim/faults.hpp"

namespace muster::sim::nodes {
namespace {

void restart_later(grid& all, replica& ended) {
  all.clock().after(fault_length(all.context.random, std::chrono::seconds{6}), [&ended] { ended.start(); });
}

// Simulates a safe promotion: the old master is down, and the new master has every change.
void promote(grid& all, node_index successor) {
  for (const auto index : {all.committed.master(), successor}) {
    all.replicas[index].kill();
    restart_later(all, all.replicas[index]);
  }
  all.context.log_line(all.replicas[successor].name(), "** is promoted");
  all.committed.promote(successor);
}

void cut(grid& all, node_index from, node_index to) {
  const bool is_mutual = all.context.random.chance(1, 2);
  if (all.context.random.chance(1, 2)) std::swap(from, to);
  const auto set = [&all, from, to, is_mutual](bool is_cut) {
    all.context.log_line("net", "** {} {} {} {}", is_cut ? "cuts" : "heals", from, is_mutual ? "<->" : "->", to);
    all.net.cuts().set_cut(from, to, is_cut);
    if (is_mutual) all.net.cuts().set_cut(to, from, is_cut);
  };
  set(true);
  all.clock().after(fault_length(all.context.random, std::chrono::seconds{14}), [set] { set(false); });
}

void cause(grid& all, fault kind) {
  const auto node_number = all.context.random.below(all.nodes.size());
  const auto replica_number = all.context.random.below(all.replicas.size());
  auto& some_node = all.nodes[node_number];
  auto& some_replica = all.replicas[replica_number];
  switch (kind) {
    case fault::node_killed: some_node.kill(); break;
    case fault::node_loses_power: some_node.lose_power(); break;
    case fault::node_stopped: some_node.stop(); break;
    case fault::replica_killed:
      some_replica.kill();
      restart_later(all, some_replica);
      break;
    case fault::replica_stopped:
      some_replica.stop();
      restart_later(all, some_replica);
      break;
    case fault::promotion: promote(all, replica_number); break;
    case fault::cut: cut(all, replica_number, all.replicas.size() + node_number); break;
    case fault::reset:
      all.context.log_line("net", "** resets connections");
      all.net.reset_some();
      break;
    case fault::server_crash: some_node.host().crash(all.committed.random_server_id()); break;
  }
}

}  // namespace

void start_faults(grid& all) {
  all.clock().after(until_next_fault(all.context.random, all.context.settings.fault_interval), [&all] {
    const auto& faults = all.context.settings.faults;
    if (all.context.is_fault_free || faults.empty()) return;
    cause(all, faults[all.context.random.below(faults.size())]);
    start_faults(all);
  });
}

}  // namespace muster::sim::nodes
