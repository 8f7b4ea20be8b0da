#include "sim/nodes/workload.hpp"

#include "sim/faults.hpp"

namespace muster::sim::nodes {
namespace {

void change_application(simulated_grid& sim) {
  auto& master = sim.replicas[sim.catalog_history.master()];
  if (!master.is_running()) return;
  sim.catalog_history.commit_change();
  const auto serial = sim.catalog_history.last_serial();
  master.catch_up(serial);
  // Does not block: it starts a call that the master answers once the nodes have applied the change.
  master.await_applied();
  for (auto& sim_replica : sim.replicas) {
    sim.clock().after(sim.run.delay(sim.run.settings.slave_lag_max),
                      [&sim_replica, serial] { sim_replica.catch_up(serial); });
  }
}

void make_random_call(simulated_grid& sim, replica& sim_replica) {
  const auto server = sim.catalog_history.random_server_id();
  const auto request = [&](std::string_view verb, grid::node::protocol::command command) {
    sim.run.log_line(sim_replica.name(), "** {} {}", verb, server);
    sim_replica.request(server, std::move(command), [](bool) {});
  };
  const auto locate = [&](const std::string& id) {
    sim.run.log_line(sim_replica.name(), "** locate {}", id);
    sim_replica.locate(id, [](const grid::catalog::encoded_proxy&) {});
  };
  switch (sim.run.random.below(12)) {
    case 0:
    case 1: change_application(sim); break;
    case 2: request("start", grid::node::protocol::start_server{server}); break;
    case 3: request("stop", grid::node::protocol::stop_server{server}); break;
    case 4: request("kill", grid::node::protocol::signal_server{server, "SIGKILL"}); break;
    case 5: request("disable", grid::node::protocol::enable_server{server, /*is_enabled=*/false}); break;
    case 6:
    case 7: request("enable", grid::node::protocol::enable_server{server, /*is_enabled=*/true}); break;
    case 8: request("ping the node of", grid::node::protocol::ping_node{}); break;
    case 9: locate(group_id); break;
    default: locate(server); break;
  }
}

}  // namespace

void start_workload(simulated_grid& sim) {
  // Despite its name, `until_next_fault` just returns a random delay with the given mean.
  sim.clock().after(until_next_fault(sim.run.random, sim.run.settings.call_interval), [&sim] {
    if (sim.run.faults_have_ended) return;
    if (auto* sim_replica = any_running(sim.replicas, sim.run.random)) make_random_call(sim, *sim_replica);
    start_workload(sim);
  });
}

}  // namespace muster::sim::nodes
