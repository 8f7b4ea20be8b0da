#include "sim/nodes/workload.hpp"

#include "sim/faults.hpp"

namespace muster::sim::nodes {
namespace {

void change_application(grid& all) {
  auto& master = all.replicas[all.committed.master()];
  if (!master.is_running()) return;
  all.committed.commit_change();
  const auto serial = all.committed.last_serial();
  master.catch_up(serial);
  master.await_applied();
  for (auto& slave : all.replicas) {
    all.clock().after(all.context.delay(all.context.settings.slave_lag_max),
                      [&slave, serial] { slave.catch_up(serial); });
  }
}

void call(grid& all, replica& through) {
  const auto server = all.committed.random_server_id();
  const auto request = [&](std::string_view verb, node_protocol::command command) {
    all.context.log_line(through.name(), "** {} {}", verb, server);
    through.request(server, std::move(command), [](bool) {});
  };
  const auto locate = [&](const std::string& id) {
    all.context.log_line(through.name(), "** locate {}", id);
    through.locate(id, [](const catalog::encoded_proxy&) {});
  };
  switch (all.context.random.below(12)) {
    case 0:
    case 1: change_application(all); break;
    case 2: request("start", node_protocol::start_server{server}); break;
    case 3: request("stop", node_protocol::stop_server{server}); break;
    case 4: request("kill", node_protocol::signal_server{server, "SIGKILL"}); break;
    case 5: request("disable", node_protocol::enable_server{server, false}); break;
    case 6:
    case 7: request("enable", node_protocol::enable_server{server, true}); break;
    case 8: request("ping the node of", node_protocol::ping_node{}); break;
    case 9: locate(group_id); break;
    default: locate(server); break;
  }
}

}  // namespace

void start_workload(grid& all) {
  all.clock().after(until_next_fault(all.context.random, all.context.settings.call_interval), [&all] {
    if (all.context.is_fault_free) return;
    if (auto* through = any_running(all.replicas, all.context.random)) call(all, *through);
    start_workload(all);
  });
}

}  // namespace muster::sim::nodes
