#include "muster/grid/daemon/metrics/agent_metrics.hpp"

#include <chrono>
#include <utility>

#include <prometheus/text_serializer.h>

namespace muster::grid::daemon::metrics {

std::vector<prometheus::MetricFamily> collect(const agent_counts& counts) {
  const auto sample = [](auto value, std::vector<prometheus::ClientMetric::Label> names = {}) {
    prometheus::ClientMetric out;
    out.label = std::move(names);
    out.gauge.value = static_cast<double>(value);
    return out;
  };
  constexpr auto level = prometheus::MetricType::Gauge;
  const auto& [passing, warning, critical] = counts.instances;
  return {
      {"muster_agent_stale",
       "1 while the agent reaches no replica, and serves stale answers from its cache.",
       level,
       {sample(counts.is_stale)}},
      {"muster_agent_stale_seconds",
       "Time since a stale agent last heard from a replica.",
       level,
       {sample(std::chrono::duration<double>{counts.since_contact}.count())}},
      {"muster_agent_instances",
       "Instances that are registered at this agent.",
       level,
       {sample(passing, {{"status", "passing"}}), sample(warning, {{"status", "warning"}}),
        sample(critical, {{"status", "critical"}})}},
      {"muster_agent_disk_bytes", "Size of the disk with the agent's data.", level, {sample(counts.disk_bytes)}},
      {"muster_agent_disk_free_bytes", "Free space on that disk.", level, {sample(counts.disk_free_bytes)}},
  };
}

std::string to_prometheus_text(const agent_counts& counts) {
  return prometheus::TextSerializer{}.Serialize(collect(counts));
}

}  // namespace muster::grid::daemon::metrics
