#include "sim/whole_grid/circumstances.hpp"

#include <algorithm>

#include <fmt/ranges.h>

#include "muster/grid/registry/state/grid_problems.hpp"

namespace muster::sim::whole_grid {

void circumstances::change() {
  const auto roll = run_.random.below(12);
  if (roll < 4) return close_port();
  if (roll < 7) return change_setting();
  if (roll < 9) return add_server();
  if (roll < 11) return retire_slave();
  pause_failover();
}

std::vector<machine*> circumstances::running_servers() const {
  std::vector<machine*> out;
  std::ranges::copy_if(grid_.servers(), std::back_inserter(out),
                       [](const machine* server) { return server->has_power() && !server->is_retired; });
  return out;
}

// One server, or all but the master, or all. They include those that are added later.
std::vector<machine*> circumstances::any_servers() {
  if (run_.random.chance(1, 2)) return {&grid_.any_server()};
  std::vector<machine*> out{grid_.servers().begin(), grid_.servers().end()};
  if (run_.random.chance(3, 4)) std::erase(out, admin_.find_master());
  return out;
}

void circumstances::close_port() {
  harm_ = std::max(harm_, harm::firewall);
  if (run_.has_arbiter && run_.random.chance(1, 4)) {
    for (const auto* server : any_servers()) {
      run_.say(server->name(), "** cannot call the arbiter");
      grid_.arbiter.set_fault(server->index(), replicas::simulated_arbiter::fault::unreachable);
    }
    return;
  }
  constexpr std::array port_names{"client", "server", "internal"};
  const auto number = run_.random.below(port_names.size());
  const auto which = static_cast<network::port>(number);
  std::span callers = grid_.agents();
  // Only replicas call the server port to test it; see docs/reference/grid-guarantees.md#what-the-status-says.
  switch (which == network::port::server ? 0 : run_.random.below(4)) {
    case 0: break;
    case 1: callers = grid_.servers(); break;
    case 2: callers = callers.subspan(server_count); break;
    default: callers = callers.subspan(run_.random.below(agent_count), 1);
  }
  for (const auto* server : any_servers()) {
    for (const auto* caller : callers) {
      run_.say(server->name(), "** closes its {} port for {}", port_names.at(number), caller->name());
      grid_.net.close_port(caller->index(), server->index(), which);
    }
  }
}

void circumstances::open_firewalls() {
  run_.say("sim", "** opens all firewalls");
  grid_.net.open_all_ports();
  grid_.arbiter.heal();
  if (harm_ == harm::firewall) harm_ = harm::none;
}

void circumstances::change_setting() {
  harm_ = harm::settings;
  const auto choice = run_.random.below(run_.has_arbiter ? 6 : 2);
  const auto slaves_min = std::to_string(1 + run_.random.below(2));
  for (auto* server : any_servers()) {
    auto& properties = server->properties;
    const bool has_arbiter = !properties.contains("Muster.Registry.Arbiter");
    if (choice == 0) {
      properties["Muster.Registry.MinActiveSlaves"] = slaves_min;
    } else if (choice == 1) {
      properties["Muster.Registry.Deployments"] = "0";
    } else if (choice == 2 && has_arbiter) {
      properties["Muster.Registry.Arbiter.Key"] = "key-of-" + server->name();
    } else if (choice == 3 && has_arbiter) {
      // A long timeout that all servers share would be the operator's wish.
      properties["Muster.Registry.TakeoverTimeout"] = std::to_string(600'000 + server->index());
    } else {
      properties = {{"Muster.Registry.Arbiter", ""}, {"Muster.Registry.Arbiter.Endpoints", ""}};
    }
    run_.say(server->name(), "** gets the properties {}", properties);
    if (server->has_power() && !server->is_retired) admin_.restart(*server);
  }
}

void circumstances::add_server() {
  const auto is_new = [](const machine* server) { return !server->has_power() && !server->is_retired; };
  const auto found = std::ranges::find_if(grid_.servers(), is_new);
  // A new server's --join names the first one.
  if (found != grid_.servers().end() && !grid_.machines[0].is_retired) (*found)->boot();
}

void circumstances::retire_slave() {
  auto slaves = running_servers();
  std::erase_if(slaves, [](const machine* one) {
    return !one->state() || one->state()->phase != grid::replication::phase::active;
  });
  if (slaves.empty()) return;
  auto& retired = *slaves[run_.random.below(slaves.size())];
  retired.stop();
  retired.is_retired = true;
}

void circumstances::forget_retired() {
  auto* master = admin_.find_master();
  if (master == nullptr) return;
  for (const auto& listed : grid::registry::grid_problems_of(*master->state())) {
    for (const auto* server : grid_.servers()) {
      if (server->is_retired && server->name() == listed.problem.subject) admin_.forget(*master, *server);
    }
  }
}

void circumstances::pause_failover() {
  auto* master = admin_.find_master();
  if (master == nullptr || !run_.has_arbiter) return;
  run_.say(master->name(), "** pauses failover");
  master->replica()->administration().pause_takeover({}, /*pauses=*/true, [](const auto&) {});
}

}  // namespace muster::sim::whole_grid
