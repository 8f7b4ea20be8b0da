#include "muster/grid/descriptor/server_plan.hpp"

#include <set>

namespace muster::descriptor {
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
  return fixed_at_start(before) != fixed_at_start(after);
}

}  // namespace muster::descriptor
