#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "muster/grid/daemon/metrics/agent_metrics.hpp"
#include "muster/grid/daemon/metrics/registry_metrics.hpp"

namespace muster::grid::daemon::metrics {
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
      if (value.empty() || std::ranges::contains(values, value)) continue;
      out += fmt::format("{}`{}`", values.empty() ? ": " : ", ", value);
      values.push_back(value);
    }
  }
  return out;
}

std::string table_of(const std::vector<prometheus::MetricFamily>& families) {
  std::string out = "| metric | type | labels | meaning |\n| --- | --- | --- | --- |\n";
  for (const prometheus::MetricFamily& family : families) {
    out += fmt::format("| `{}` | {} | {} | {} |\n", family.name, type_name(family.type), labels_and_values(family),
                       family.help);
  }
  return out;
}

/// The content of docs/reference/metrics.md: a table of all metrics, in Markdown.
std::string metrics_reference() {
  std::string out =
      R"(# Metrics of a replica

`Muster.Registry.Http.Endpoint` starts an HTTP server with open pages, such as `http://127.0.0.1:9461/health`:

| page | answer |
| --- | --- |
| `GET /health` | status 200 while the replica serves clients, otherwise 503; the body is a JSON object |
| `GET /health?writable` | the same, but also 503 unless this replica can make a change now, or pass it on to a master that can |
| `GET /metrics` | the metrics below, in the text format of Prometheus |

The object has the fields `status`, `replica`, `role`, `phase`, `master`, `term`, `serial`, `waiting` and `trouble`.
`waiting` says what the replica waits for, such as a master or a copy of the database, and is otherwise null. Normally
`trouble` is null. If an operator has to act, it holds one sentence, for example when the master rejects this replica or
the replica cannot store new data. The field `problems` counts the [problems](../guide/troubleshooting.md#problems)
that this replica has found itself; they do not change the status.

Counters start at 0 when the process starts. A test compares this table with the program's metrics.

)";
  registry_metrics example;
  // Add a dummy slave, so that the per-slave metrics have a sample that shows their labels.
  example.set_slave("", /*lag_changes=*/0, /*is_active=*/false);
  example.set_server_metrics({{"", "", "", /*restarts=*/0, /*memory_bytes=*/0}});
  example.set_problems_and_servers({{"", 0}}, {{"", 0}});
  out += table_of(example.collect(/*version=*/""));
  out += R"(
## Agents

Each [agent](../guide/agents.md) has these at `/metrics` on its HTTP port. A server agent also has its replica's
metrics.

)";
  out += table_of(collect(agent_counts{}));
  out += R"(
## Alerts

Add `/usr/share/muster/alerts.yml` ([source](../../packaging/prometheus/alerts.yml)) to Prometheus' `rule_files`. Give
each grid a job of its own. The rules report lasting problems, replicas that are down or serve no clients, two masters,
slaves that keep dropping out, changes that are rejected for lack of space, and agents that are stale or short of disk.

See [how to free space](../guide/recovery.md#the-disk-or-the-database-is-full), and
[what to do about a rejected replica](../guide/recovery.md#a-replica-is-refused).
)";
  return out;
}

TEST(metrics_reference, equals_the_page_in_docs) {
  const std::string path = MUSTER_DOCS "/reference/metrics.md";
  if (std::getenv("MUSTER_REWRITE_EXPECTED") != nullptr) std::ofstream{path} << metrics_reference();
  std::stringstream text;
  text << std::ifstream{path}.rdbuf();
  EXPECT_EQ(text.str(), metrics_reference()) << "run this test with MUSTER_REWRITE_EXPECTED=1 to rewrite it";
}

}  // namespace
}  // namespace muster::grid::daemon::metrics
