#include "muster/grid/agent/dns_backend.hpp"

#include <algorithm>

namespace muster::grid::agent {
namespace {

services::agents::coverage want_names(agent_driver& agent, const services::agents::agent_snapshot& agent_snapshot,
                                      const front_end::dns::lookups& names) {
  using enum services::agents::coverage;
  const auto& view = agent_snapshot.snapshot.services;
  const auto need = [&](const std::string& topic) {
    const auto found = agent_snapshot.of_topic(topic);
    // Any client can ask for any name, so subscribe only to services that exist.
    if (topic == services::agents::all_hosts || view.has(topic)) agent.want(topic, found == known);
    return found;
  };
  auto worst = known;
  bool has_own = false;
  for (const auto& name : names.services) {
    worst = std::max(worst, need(name));
    has_own |= view.by_name.get(name) != nullptr;
  }
  // A DNS name can stand for several services, and until a replica has sent the list of services, the agent cannot tell
  // which of them exist. Answer anyway if one of them has an instance on this machine.
  if (worst == unknown && has_own && !agent_snapshot.facts) worst = known;
  return names.nodes.empty() ? worst : std::max(worst, need(std::string{services::agents::all_hosts}));
}

result<std::shared_ptr<const services::view>> view_for(agent_driver& agent,
                                                       const front_end::dns::dns_front_end::lookup_source& lookups_in) {
  using enum services::agents::coverage;
  const auto agent_snapshot = agent.current();
  const auto& view = agent_snapshot->snapshot.services;
  const bool knows_all =
      agent_snapshot->follows_everything && agent_snapshot->of_topic(services::agents::everything) == known;
  const auto found = knows_all ? known : want_names(agent, *agent_snapshot, lookups_in(view));
  if (found == unknown) return fail(errc::unavailable, "this agent reaches no replica");
  return found == known ? std::shared_ptr<const services::view>{agent_snapshot, &view} : nullptr;
}

}  // namespace

front_end::dns::dns_front_end::ports dns_backend_of(agent_driver& agent) {
  return {std::bind_front(view_for, std::ref(agent)), std::bind_front(&agent_driver::start_service, &agent),
          [&agent] { return agent.current()->is_stale; }};
}

}  // namespace muster::grid::agent
