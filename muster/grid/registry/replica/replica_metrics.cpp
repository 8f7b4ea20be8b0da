#include "muster/grid/registry/replica/replica_metrics.hpp"

#include <algorithm>
#include <chrono>
#include <optional>

namespace muster::grid::registry {
namespace {

constexpr duration measure_interval = std::chrono::milliseconds{250};

daemon::metrics::drop_reason drop_reason_of(std::optional<replication::refusal> reason) {
  if (!reason) return daemon::metrics::drop_reason::disconnected;
  return *reason == replication::refusal::missed_bound ? daemon::metrics::drop_reason::timed_out
                                                       : daemon::metrics::drop_reason::other;
}

}  // namespace

void replica_metrics::count_answer(const result<lineage::serial>& outcome, duration latency) {
  metrics_.answer_latency.observe(latency);
  if (!outcome) metrics_.changes_refused[outcome.error().code].add();
}

void replica_metrics::count_commit(std::size_t changes, duration latency) {
  metrics_.changes_committed.add(changes);
  metrics_.batch_changes.observe(changes);
  metrics_.commit_latency.observe(latency);
}

void replica_metrics::count_saved_diverged_tail() { metrics_.diverged_tails_saved.add(); }

void replica_metrics::count_event(const replication::event& core_event) {
  using enum replication::event_kind;
  switch (core_event.kind) {
    case slave_dropped: metrics_.slaves_dropped[drop_reason_of(core_event.reason)].add(); break;
    case snapshot_sent: metrics_.snapshots_sent.add(); break;
    case snapshot_installed: metrics_.snapshots_installed.add(); break;
    default: break;
  }
  if (core_event.kind == slave_dropped) metrics_.remove_slave(core_event.replica);
  measured_at_ = {};  // makes the next `measure_replica` update all metrics
}

void replica_metrics::measure_catalog(const catalog::state& state) {
  metrics_.objects.set_count(state.objects().size());
  metrics_.adapters.set_count(state.adapters().size());
  metrics_.applications.set_count(state.applications().size());
}

void replica_metrics::measure_replica(const replication::replica& replica, activity current, instant now) {
  metrics_.changes_waiting.set_count(current.changes_waiting);
  const auto& history = replica.history();
  metrics_.set_role(replica.basic_status().role == replication::role::master ? daemon::metrics::replica_role::master
                                                                             : daemon::metrics::replica_role::slave);
  metrics_.serving.set(current.is_serving ? 1 : 0);
  metrics_.term.set_count(history.terms.current().number);
  metrics_.serial.set_count(history.last.value());
  metrics_.acknowledged_serial.set_count(history.acknowledged.value());

  // `replica.status()` copies the names of all slaves, so it is called at intervals only.
  if (now - measured_at_ < measure_interval && measured_at_ != instant{}) return;
  measured_at_ = now;
  const auto status = replica.status();
  metrics_.log_entries.set_count(status.log_entries);
  metrics_.log_bytes.set_count(status.log_bytes);
  std::size_t active_count = 0;
  for (const auto& slave : status.slaves) {
    metrics_.set_slave(slave.name, history.last.value() - std::min(history.last, slave.matched).value(), slave.active);
    if (slave.active) ++active_count;
  }
  metrics_.active_slaves.set_count(active_count);
}

}  // namespace muster::grid::registry
