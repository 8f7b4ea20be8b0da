#include "muster/grid/daemon/metrics/registry_metrics.hpp"

#include <iterator>
#include <limits>
#include <utility>

#include <prometheus/text_serializer.h>

#include "muster/base/utf8.hpp"

namespace muster::grid::daemon::metrics {
namespace {

constexpr std::uint64_t microsecond_ns = 1'000;
constexpr std::uint64_t millisecond_ns = 1'000'000;
constexpr std::uint64_t second_ns = 1'000'000'000;

// The buckets range from the fdatasync of a fast SSD (about 50 microseconds) to 5 seconds. That is longer than the
// master waits for a slave's acknowledgement by default.
std::vector<std::uint64_t> latency_bounds_ns() {
  return {50 * microsecond_ns,  100 * microsecond_ns,  250 * microsecond_ns,  500 * microsecond_ns,
          1 * millisecond_ns,   2500 * microsecond_ns, 5 * millisecond_ns,    10 * millisecond_ns,
          25 * millisecond_ns,  50 * millisecond_ns,   100 * millisecond_ns,  250 * millisecond_ns,
          500 * millisecond_ns, 1 * second_ns,         2500 * millisecond_ns, 5 * second_ns};
}

// The buckets range from the time that a trivial server needs to start, up to the default activation timeout.
std::vector<std::uint64_t> activation_bounds_ns() {
  return {10 * millisecond_ns, 30 * millisecond_ns, 100 * millisecond_ns, 300 * millisecond_ns, 1 * second_ns,
          3 * second_ns,       10 * second_ns,      30 * second_ns,       60 * second_ns};
}

using labels = std::vector<prometheus::ClientMetric::Label>;

/// Builds the list of metric families for Prometheus. `add_sample` adds to the most recent family.
class family_list {
 public:
  void begin_family(std::string name, std::string help, prometheus::MetricType type) {
    families_.push_back({std::move(name), std::move(help), type, {}});
  }

  void add_sample(std::uint64_t value, labels sample_labels = {}) {
    add(static_cast<double>(value), std::move(sample_labels));
  }
  void add_sample(double value, labels sample_labels) { add(value, std::move(sample_labels)); }
  void add_sample(std::int64_t value, labels sample_labels = {}) {
    add(static_cast<double>(value), std::move(sample_labels));
  }

  void add_counter(const char* name, const char* help, const counter& instrument) {
    begin_family(name, help, prometheus::MetricType::Counter);
    add_sample(instrument.value());
  }

  void add_gauge(const char* name, const char* help, const gauge& instrument) {
    begin_family(name, help, prometheus::MetricType::Gauge);
    add_sample(instrument.value());
  }

  /// Divides the bucket bounds and the sum by `divisor`. To show nanoseconds as seconds, pass 1e9.
  void add_histogram(const char* name, const char* help, const histogram& instrument, double divisor) {
    begin_family(name, help, prometheus::MetricType::Histogram);
    const histogram::snapshot snapshot = instrument.read();
    prometheus::ClientMetric metric;
    for (std::size_t i = 0; i < snapshot.bounds.size(); ++i) {
      metric.histogram.bucket.push_back({snapshot.cumulative[i], static_cast<double>(snapshot.bounds[i]) / divisor});
    }
    metric.histogram.bucket.push_back({snapshot.cumulative.back(), std::numeric_limits<double>::infinity()});
    metric.histogram.sample_count = snapshot.cumulative.back();
    metric.histogram.sample_sum = static_cast<double>(snapshot.sum) / divisor;
    families_.back().metric.push_back(std::move(metric));
  }

  [[nodiscard]] std::vector<prometheus::MetricFamily> take() && { return std::move(families_); }

 private:
  void add(double value, labels sample_labels) {
    prometheus::ClientMetric metric;
    metric.label = std::move(sample_labels);
    for (auto& label : metric.label) label.value = escape_invalid_utf8(label.value);
    (families_.back().type == prometheus::MetricType::Counter ? metric.counter.value : metric.gauge.value) = value;
    families_.back().metric.push_back(std::move(metric));
  }

  std::vector<prometheus::MetricFamily> families_;
};

template <typename Label, typename Visit>
void for_each_label_value(std::size_t count, const Visit& visit) {
  for (std::size_t i = 0; i < count; ++i) visit(static_cast<Label>(i));
}

template <typename Label>
prometheus::ClientMetric::Label label_of(const char* name, Label value) {
  return {name, std::string{to_string(value)}};
}

void collect_requests(const registry_metrics& metrics, family_list& out) {
  out.begin_family("muster_locates_total", "Answered locate requests, by kind and outcome.",
                   prometheus::MetricType::Counter);
  for_each_label_value<locate_kind>(metrics.locates.size(), [&](locate_kind kind) {
    for_each_label_value<locate_outcome>(metrics.locates[kind].size(), [&](locate_outcome outcome) {
      out.add_sample(metrics.locates[kind][outcome].value(), {label_of("kind", kind), label_of("outcome", outcome)});
    });
  });

  out.begin_family("muster_queries_total", "Answered requests to IceGrid::Query, by operation.",
                   prometheus::MetricType::Counter);
  for_each_label_value<query_kind>(metrics.queries.size(), [&](query_kind kind) {
    out.add_sample(metrics.queries[kind].value(), {label_of("operation", kind)});
  });

  out.begin_family("muster_registrations_total", "Registrations by servers, by kind and outcome.",
                   prometheus::MetricType::Counter);
  for_each_label_value<registration_kind>(metrics.registrations.size(), [&](registration_kind kind) {
    for_each_label_value<registration_outcome>(metrics.registrations[kind].size(), [&](registration_outcome outcome) {
      out.add_sample(metrics.registrations[kind][outcome].value(),
                     {label_of("kind", kind), label_of("outcome", outcome)});
    });
  });

  out.begin_family("muster_sessions", "Open client and administrative sessions, by kind.",
                   prometheus::MetricType::Gauge);
  for_each_label_value<session_kind>(metrics.sessions.size(), [&](session_kind kind) {
    out.add_sample(metrics.sessions[kind].value(), {label_of("kind", kind)});
  });
  out.add_gauge("muster_allocated_objects", "Objects that client sessions hold.", metrics.allocated_objects);
  out.add_gauge("muster_allocations_waiting", "Requests that wait for an object to be released.",
                metrics.allocations_waiting);
}

void collect_servers(const std::vector<registry_metrics::server_metrics>& servers, family_list& out) {
  const auto labels_of = [](const registry_metrics::server_metrics& one) {
    return labels{{"server", one.server}, {"node", one.node}, {"application", one.application}};
  };
  out.begin_family("muster_server_restarts_total", "Starts of a server after the first that its node knows of.",
                   prometheus::MetricType::Counter);
  for (const auto& one : servers) out.add_sample(one.restarts, labels_of(one));
  out.begin_family("muster_server_memory_bytes", "Resident memory of a running server's processes.",
                   prometheus::MetricType::Gauge);
  for (const auto& one : servers) {
    if (one.memory_bytes) out.add_sample(*one.memory_bytes, labels_of(one));
  }
  out.begin_family("muster_server_cpu_seconds_total", "CPU time of a running server's processes.",
                   prometheus::MetricType::Counter);
  for (const auto& one : servers) {
    if (one.memory_bytes) out.add_sample(one.processor_seconds, labels_of(one));
  }
}

void collect_observers_and_changes(const registry_metrics& metrics, family_list& out) {
  out.add_gauge("muster_observers", "Observers of administrative sessions. A session has up to five.",
                metrics.observers);
  out.add_counter("muster_observers_dropped_total", "Observers that were dropped because they failed or were too slow.",
                  metrics.observers_dropped);
  out.add_counter("muster_events_lost_total", "Events that could not be written to the event log.",
                  metrics.events_lost);
  out.add_counter("muster_changes_committed_total", "Changes made durable by this replica.", metrics.changes_committed);
  out.begin_family("muster_changes_refused_total", "Changes rejected, by reason.", prometheus::MetricType::Counter);
  for_each_label_value<errc>(metrics.changes_refused.size(), [&](errc code) {
    out.add_sample(metrics.changes_refused[code].value(), {{"reason", std::string{to_string(code)}}});
  });
  out.add_gauge("muster_changes_waiting", "Changes whose callers still wait for an answer.", metrics.changes_waiting);
  out.add_histogram("muster_batch_changes", "Number of changes per commit.", metrics.batch_changes, /*divisor=*/1.0);
  out.add_histogram("muster_commit_seconds", "Time from the start of a commit until it is durable.",
                    metrics.commit_latency, /*divisor=*/1e9);
  out.add_histogram("muster_change_seconds", "Time from the arrival of a change until its caller is answered.",
                    metrics.answer_latency, /*divisor=*/1e9);
}

void collect_state(const registry_metrics& metrics, family_list& out) {
  out.add_gauge("muster_objects", "Well-known objects that this replica stores.", metrics.objects);
  out.add_gauge("muster_adapters", "Adapters that this replica stores.", metrics.adapters);
  out.add_gauge("muster_last_backup_timestamp_seconds",
                "When the last backup was made from this replica, or 0. Take the maximum of all replicas.",
                metrics.last_backup_seconds);
  out.add_gauge("muster_applications", "Applications that this replica stores.", metrics.applications);
  out.add_gauge("muster_database_used_bytes", "Bytes of the LMDB map in use.", metrics.map_used_bytes);
  out.add_gauge("muster_database_map_bytes", "Current size of the LMDB map.", metrics.map_bytes);
  out.add_gauge("muster_database_map_limit_bytes", "Size to which the LMDB map may grow.", metrics.map_limit_bytes);
  out.add_gauge("muster_log_entries", "Recent changes that are kept so that slaves can catch up.", metrics.log_entries);
  out.add_gauge("muster_log_bytes", "Size of the recent changes that are kept so that slaves can catch up.",
                metrics.log_bytes);
}

void collect_nodes(const registry_metrics& metrics, family_list& out) {
  out.add_gauge("muster_active_nodes", "Nodes that have a session with this replica.", metrics.active_nodes);
  out.add_counter("muster_node_sessions_ended_total", "Sessions of nodes that have ended.",
                  metrics.node_sessions_ended);
  out.add_counter("muster_nodes_refused_total",
                  "Nodes that were rejected because of their name, their version or a limit.", metrics.nodes_refused);
  out.add_gauge("muster_active_adapters", "Registered adapters of enabled servers on active nodes.",
                metrics.active_adapters);
  out.add_gauge("muster_disabled_servers", "Disabled servers on active nodes.", metrics.disabled_servers);
  out.add_gauge("muster_locates_waiting", "Locate requests that wait for a server or a node.", metrics.locates_waiting);
  out.add_histogram("muster_activation_seconds",
                    "Time from the start of an on-demand activation until the adapter is active.",
                    metrics.activation_latency, /*divisor=*/1e9);
  out.add_counter("muster_activations_failed_total", "On-demand activations that have failed.",
                  metrics.activations_failed);
}

void collect_replication(const registry_metrics& metrics, family_list& out) {
  out.begin_family("muster_replica_role", "1 for the current role of this replica, 0 for the other role.",
                   prometheus::MetricType::Gauge);
  for_each_label_value<replica_role>(/*count=*/2, [&](replica_role role) {
    out.add_sample(std::int64_t{metrics.role.value() == static_cast<std::int64_t>(role) ? 1 : 0},
                   {label_of("role", role)});
  });
  out.add_gauge("muster_serving", "1 while this replica answers locate requests.", metrics.serving);
  out.add_gauge("muster_term", "This replica's term. A new term begins when a replica becomes master.", metrics.term);
  out.add_gauge("muster_serial", "Serial (sequence number) of the last change that this replica has.", metrics.serial);
  out.add_gauge("muster_acknowledged_serial",
                "Like muster_serial, but only for changes that the master has declared successful, "
                "as far as this replica knows.",
                metrics.acknowledged_serial);
  out.add_gauge("muster_active_slaves",
                "Active slaves. The master answers a change only when all active slaves have it.",
                metrics.active_slaves);
  out.begin_family("muster_slaves_dropped_total", "Slaves dropped from the active set, by reason.",
                   prometheus::MetricType::Counter);
  for_each_label_value<drop_reason>(metrics.slaves_dropped.size(), [&](drop_reason reason) {
    out.add_sample(metrics.slaves_dropped[reason].value(), {label_of("reason", reason)});
  });
  out.add_counter("muster_snapshots_sent_total", "Snapshots sent to slaves.", metrics.snapshots_sent);
  out.add_counter("muster_snapshots_installed_total", "Snapshots received and installed.", metrics.snapshots_installed);
  out.add_counter("muster_diverged_tails_saved_total",
                  "Files in which this replica has saved changes that no other replica had; see `muster db diverged`.",
                  metrics.diverged_tails_saved);
}

}  // namespace

std::string_view to_string(locate_kind kind) noexcept {
  switch (kind) {
    case locate_kind::object: return "object";
    case locate_kind::adapter: return "adapter";
    case locate_kind::replica_group: return "replica_group";
  }
  return "unknown";
}

std::string_view to_string(locate_outcome outcome) noexcept {
  switch (outcome) {
    case locate_outcome::found: return "found";
    case locate_outcome::unavailable: return "unavailable";
    case locate_outcome::unknown: return "unknown";
  }
  return "unknown";
}

std::string_view to_string(query_kind kind) noexcept {
  switch (kind) {
    case query_kind::object_by_id: return "findObjectById";
    case query_kind::object_by_type: return "findObjectByType";
    case query_kind::object_by_type_on_least_loaded_node: return "findObjectByTypeOnLeastLoadedNode";
    case query_kind::all_objects_by_type: return "findAllObjectsByType";
    case query_kind::all_replicas: return "findAllReplicas";
  }
  return "unknown";
}

std::string_view to_string(registration_kind kind) noexcept {
  switch (kind) {
    case registration_kind::adapter: return "adapter";
    case registration_kind::replicated_adapter: return "replicated_adapter";
    case registration_kind::server_process: return "server_process";
  }
  return "unknown";
}

std::string_view to_string(registration_outcome outcome) noexcept {
  switch (outcome) {
    case registration_outcome::registered: return "registered";
    case registration_outcome::removed: return "removed";
    case registration_outcome::refused: return "refused";
    case registration_outcome::failed: return "failed";
  }
  return "unknown";
}

std::string_view to_string(session_kind kind) noexcept {
  switch (kind) {
    case session_kind::client: return "client";
    case session_kind::admin: return "admin";
  }
  return "unknown";
}

std::string_view to_string(replica_role role) noexcept {
  switch (role) {
    case replica_role::master: return "master";
    case replica_role::slave: return "slave";
  }
  return "unknown";
}

std::string_view to_string(drop_reason reason) noexcept {
  switch (reason) {
    case drop_reason::disconnected: return "disconnected";
    case drop_reason::timed_out: return "timed_out";
    case drop_reason::other: return "other";
  }
  return "unknown";
}

registry_metrics::registry_metrics()
    : batch_changes{{1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024}},
      commit_latency{latency_bounds_ns()},
      answer_latency{latency_bounds_ns()},
      activation_latency{activation_bounds_ns()} {}

void registry_metrics::set_slave(const std::string& name, std::uint64_t lag_changes, bool is_active) {
  const mutex_guard guard{slaves_mutex_};
  slaves_[name] = {lag_changes, is_active};
}

void registry_metrics::set_problems_and_servers(counts problems_by_kind, counts servers_by_state) {
  const mutex_guard guard{slaves_mutex_};
  grid_.problems = std::move(problems_by_kind);
  grid_.servers = std::move(servers_by_state);
}

void registry_metrics::set_server_metrics(std::vector<server_metrics> metrics) {
  const mutex_guard guard{slaves_mutex_};
  grid_.metrics = std::move(metrics);
}

void registry_metrics::remove_slave(const std::string& name) {
  const mutex_guard guard{slaves_mutex_};
  slaves_.erase(name);
}

std::vector<prometheus::MetricFamily> registry_metrics::collect(std::string_view version) const {
  family_list out;
  out.begin_family("muster_build_info", "Always 1; the label names the running version.",
                   prometheus::MetricType::Gauge);
  out.add_sample(std::int64_t{1}, {{"version", std::string{version}}});
  collect_requests(*this, out);
  collect_observers_and_changes(*this, out);
  collect_state(*this, out);
  collect_nodes(*this, out);
  collect_replication(*this, out);

  const mutex_guard guard{slaves_mutex_};
  out.begin_family("muster_problems", "Current problems that this replica has found itself.",
                   prometheus::MetricType::Gauge);
  for (const auto& [kind, count] : grid_.problems) out.add_sample(count, {{"kind", std::string{kind}}});
  out.begin_family("muster_servers", "Deployed servers. The state is unknown while their node is down.",
                   prometheus::MetricType::Gauge);
  for (const auto& [state, count] : grid_.servers) out.add_sample(count, {{"state", std::string{state}}});
  collect_servers(grid_.metrics, out);
  out.begin_family("muster_slave_lag_changes",
                   "Changes that a connected slave does not have yet. A snapshot in transit counts as received.",
                   prometheus::MetricType::Gauge);
  for (const auto& [name, state] : slaves_) out.add_sample(state.lag_changes, {{"slave", name}});
  out.begin_family("muster_slave_active",
                   "1 while this slave is active, which means that the master waits for its acknowledgements.",
                   prometheus::MetricType::Gauge);
  for (const auto& [name, state] : slaves_) out.add_sample(std::int64_t{state.is_active ? 1 : 0}, {{"slave", name}});
  return std::move(out).take();
}

std::string to_prometheus_text(const registry_metrics& metrics, std::string_view version) {
  return prometheus::TextSerializer{}.Serialize(metrics.collect(version));
}

}  // namespace muster::grid::daemon::metrics
