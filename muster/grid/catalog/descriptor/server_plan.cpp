#include "muster/grid/catalog/descriptor/server_plan.hpp"

#include <set>

#include "muster/grid/catalog/descriptor/program_traits.hpp"

namespace muster::grid::catalog::descriptor {
namespace {

/// The plan without the parts that can change while the server runs.
server_plan fixed_at_start(server_plan plan) {
  std::set<std::string> fixed_names;
  for (const auto& adapter : plan.adapters) {
    fixed_names.insert({adapter.name + ".Endpoints", adapter.name + ".PublishedEndpoints"});
  }
  for (const auto& communicator : plan.communicators) fixed_names.insert("IceBox.Service." + communicator.service);
  const auto can_change = [&](const property& entry) { return !fixed_names.contains(entry.name); };
  for (auto& communicator : plan.communicators) std::erase_if(communicator.properties, can_change);
  return plan;
}

}  // namespace

bool needs_restart(const server_plan& before, const server_plan& after) {
  const auto start_of = [](const server_plan& plan) {
    const auto traits = read_program_traits(properties_of(plan));
    return std::tuple{traits.uses_ice, traits.has_chosen_port, traits.more_ports};
  };
  return fixed_at_start(before) != fixed_at_start(after) || start_of(before) != start_of(after);
}

}  // namespace muster::grid::catalog::descriptor
