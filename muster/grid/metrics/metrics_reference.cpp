#include "muster/grid/metrics/metrics_reference.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "muster/grid/metrics/registry_metrics.hpp"

namespace muster::metrics {
namespace {

std::string_view type_name(prometheus::MetricType type) {
  switch (type) {
    case prometheus::MetricType::Counter: return "counter";
    case prometheus::MetricType::Gauge: return "gauge";
    case prometheus::MetricType::Histogram: return "histogram";
    case prometheus::MetricType::Summary:
    case prometheus::MetricType::Untyped: break;
  }
  return "untyped";
}

/// Lists the labels of a metric and their non-empty values, for example "`role`: `master`, `slave`".
std::string labels_and_values(const prometheus::MetricFamily& family) {
  std::string out;
  if (family.metric.empty()) return out;
  for (std::size_t index = 0; index < family.metric.front().label.size(); ++index) {
    out += fmt::format("{}`{}`", out.empty() ? "" : "; ", family.metric.front().label[index].name);
    std::vector<std::string> values;
    for (const auto& sample : family.metric) {
      const std::string& value = sample.label[index].value;
      if (value.empty() || std::ranges::find(values, value) != values.end()) continue;
      out += fmt::format("{}`{}`", values.empty() ? ": " : ", ", value);
      values.push_back(value);
    }
  }
  return out;
}

}  // namespace

std::string metrics_reference() {
  std::string out =
      R"(# Metrics of a replica

`Muster.Registry.Http.Endpoint` starts an HTTP server with two pages, for example at `http://127.0.0.1:9461/health`:

| page | answer |
| --- | --- |
| `GET /health` | status 200 while the replica serves clients, otherwise 503; the body is a JSON object |
| `GET /metrics` | the metrics below, in the text format of Prometheus |

The JSON object has the fields `status`, `replica`, `role`, `phase`, `master`, `term`, `serial` and `trouble`. Normally
`trouble` is null. If an operator has to act, it holds one sentence, for example when the master refuses this replica or
the replica cannot store new data.

Counters start at 0 when the process starts. A test compares this table with the program's metrics.

| metric | type | labels | meaning |
| --- | --- | --- | --- |
)";
  registry_metrics example;
  // Add a dummy slave, so that the per-slave metrics have a sample that shows their labels.
  example.set_slave("", /*lag_changes=*/0, /*is_active=*/false);
  for (const prometheus::MetricFamily& family : example.collect(/*version=*/"")) {
    out += fmt::format("| `{}` | {} | {} | {} |\n", family.name, type_name(family.type), labels_and_values(family),
                       family.help);
  }
  out += R"(
## Alerts

| condition | meaning |
| --- | --- |
| `muster_serving == 0` | The replica answers no clients. |
| `muster_active_slaves` is below the number of slaves that you run | A slave is down, unreachable or refused. |
| `muster_slaves_dropped_total` rises | Slaves lose their connection or answer too slowly. |
| `muster_slave_lag_changes` rises for minutes | A slave does not catch up. |
| `muster_database_used_bytes / muster_database_map_limit_bytes > 0.8` | The database will soon be full. |
| `muster_changes_refused_total{reason="storage_full"}` rises | The database or the disk is full. |
| `muster_replica_role{role="master"} == 1` on two replicas | Two masters run. |

[Recovery](recovery.md) says how to free space, and what to do about replicas that are refused.
)";
  return out;
}

}  // namespace muster::metrics
