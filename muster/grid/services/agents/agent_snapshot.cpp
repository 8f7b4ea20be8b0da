#include "muster/grid/services/agents/agent_snapshot.hpp"

#include <chrono>
#include "muster/grid/services/agents/differences.hpp"

namespace muster::grid::services::agents {

stored_snapshot agent_snapshot::to_store(std::int64_t wall_clock_ms, instant now) const {
  const auto age_ms = has_source ? 0 : (now - last_contact) / std::chrono::milliseconds{1};
  stored_snapshot out{
      .saved_at_ms = wall_clock_ms, .last_contact_ms = wall_clock_ms - age_ms, .was_partitioned = is_partitioned};
  if (facts) out.facts = *facts;
  auto followed = snapshot.services;
  for (const auto& service_summary : followed.summaries) out.summaries.changed.push_back(service_summary.value);
  for (const auto& topic : topics) out.topics.push_back(topic.name);
  for (const auto& stamp : stamps) out.content.stamps.push_back(stamp.value);
  // Save only the services that the agent subscribes to, because no replica would update the others after a restart.
  // The others hold only instances of this machine, or of machines whose state is being verified.
  if (topics.get(everything) == nullptr) {
    for (const auto& service : snapshot.services.by_name) {
      if (topics.get(service.name) == nullptr) followed.by_name.erase(service.name);
    }
    if (topics.get(all_hosts) == nullptr) followed.hosts = {};
  }
  std::vector<std::string> machines;
  out.content.update = topic_difference(std::string{everything}, /*before=*/{}, followed, machines);
  return out;
}

}  // namespace muster::grid::services::agents
