#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <prometheus/metric_family.h>

#include "muster/base/error.hpp"
#include "muster/base/mutex.hpp"
#include "muster/grid/daemon/metrics/instruments.hpp"

namespace muster::grid::daemon::metrics {

enum class locate_kind : std::uint8_t { object, adapter, replica_group };
enum class locate_outcome : std::uint8_t { found, unavailable, unknown };
enum class query_kind : std::uint8_t {
  object_by_id,
  object_by_type,
  object_by_type_on_least_loaded_node,
  all_objects_by_type,
  all_replicas
};
enum class registration_kind : std::uint8_t { adapter, replicated_adapter, server_process };
enum class registration_outcome : std::uint8_t { registered, removed, refused, failed };
enum class session_kind : std::uint8_t { client, admin };
enum class replica_role : std::uint8_t { master, slave };
enum class drop_reason : std::uint8_t { disconnected, timed_out, other };

[[nodiscard]] std::string_view to_string(locate_kind kind) noexcept;
[[nodiscard]] std::string_view to_string(locate_outcome outcome) noexcept;
[[nodiscard]] std::string_view to_string(query_kind kind) noexcept;
[[nodiscard]] std::string_view to_string(registration_kind kind) noexcept;
[[nodiscard]] std::string_view to_string(registration_outcome outcome) noexcept;
[[nodiscard]] std::string_view to_string(session_kind kind) noexcept;
[[nodiscard]] std::string_view to_string(replica_role role) noexcept;
[[nodiscard]] std::string_view to_string(drop_reason reason) noexcept;

/// Holds one counter or gauge for each of the `Count` values of the enum `Label`. They are in an array, so an update
/// needs no look-up by string. For a metric with two labels, nest one `by_label` in another.
template <typename Instrument, typename Label, std::size_t Count>
class by_label {
 public:
  [[nodiscard]] Instrument& operator[](Label label) noexcept { return instruments_[static_cast<std::size_t>(label)]; }
  [[nodiscard]] const Instrument& operator[](Label label) const noexcept {
    return instruments_[static_cast<std::size_t>(label)];
  }
  [[nodiscard]] static constexpr std::size_t size() noexcept { return Count; }

 private:
  std::array<Instrument, Count> instruments_;
};

/// All metrics of a registry replica. Any thread may use any member. registry_metrics.cpp has each metric's
/// Prometheus name and help text.
class registry_metrics {
 public:
  registry_metrics();

  // Requests. Example: locates[locate_kind::object][locate_outcome::found].add();
  by_label<by_label<counter, locate_outcome, 3>, locate_kind, 3> locates;
  by_label<counter, query_kind, 5> queries;
  by_label<by_label<counter, registration_outcome, 4>, registration_kind, 3> registrations;
  by_label<gauge, session_kind, 2> sessions;
  gauge allocated_objects;
  gauge allocations_waiting;

  // Changes to the registry's data.
  counter changes_committed;
  histogram batch_changes;   ///< changes in one commit
  histogram commit_latency;  ///< from the start of a commit until it is durable, in nanoseconds
  histogram answer_latency;  ///< from a change's arrival until its caller is answered, in nanoseconds
  by_label<counter, errc, static_cast<std::size_t>(errc::unsupported) + 1> changes_refused;
  gauge changes_waiting;

  // Storage: the LMDB map and the replication log.
  gauge map_used_bytes;
  gauge map_bytes;
  gauge map_limit_bytes;
  gauge log_entries;
  gauge log_bytes;
  gauge last_backup_seconds;

  // What the replica stores.
  gauge objects;
  gauge adapters;
  gauge applications;

  // Nodes.
  gauge active_nodes;
  gauge active_adapters;
  gauge disabled_servers;
  gauge locates_waiting;
  counter node_sessions_ended;
  counter nodes_refused;
  counter activations_failed;
  histogram activation_latency;  ///< duration of successful on-demand activations, in nanoseconds

  // Observers and the event log.
  gauge observers;
  counter observers_dropped;
  counter events_lost;

  // Replication.
  gauge role;     ///< a `replica_role`; see `set_role`
  gauge serving;  ///< 1 while this replica answers clients
  gauge term;
  gauge serial;               ///< sequence number of the last change that this replica has
  gauge acknowledged_serial;  ///< the last serial that the master has declared successful
  gauge active_slaves;
  by_label<counter, drop_reason, 3> slaves_dropped;
  counter snapshots_sent;
  counter snapshots_installed;
  counter diverged_tails_saved;  ///< files in which this replica has saved changes that no other replica had

  void set_role(replica_role new_role) noexcept { role.set(static_cast<std::int64_t>(new_role)); }

  /// Sets the metrics of a slave that has a session with this master. `lag_changes` is the number of changes that the
  /// slave lacks. `is_active` means that the master waits for the slave's acknowledgements.
  void set_slave(const std::string& name, std::uint64_t lag_changes, bool is_active);
  void remove_slave(const std::string& name);

  /// Maps each value of a metric's label to a count. The keys must be string literals.
  using counts = std::map<std::string_view, std::uint64_t>;
  void set_problems_and_servers(counts problems_by_kind, counts servers_by_state);

  struct server_metrics {
    std::string server;
    std::string node;
    std::string application;
    std::uint64_t restarts{0};
    std::optional<std::uint64_t> memory_bytes{};  ///< unset unless the server is running and has been measured
    double processor_seconds{0};
  };
  void set_server_metrics(std::vector<server_metrics> metrics);

  /// Returns all metrics with their current values. `version` is the program's version.
  [[nodiscard]] std::vector<prometheus::MetricFamily> collect(std::string_view version) const;

 private:
  struct grid_counts {
    counts problems;
    counts servers;
    std::vector<server_metrics> metrics;
  };
  struct slave {
    std::uint64_t lag_changes{};
    bool is_active{};
  };

  // Slaves come and go, so their metrics are in a map with a lock. Ice's dispatch threads never take this lock, so it
  // does not delay locate requests.
  mutable checked_mutex slaves_mutex_;
  std::map<std::string, slave> slaves_ MUSTER_GUARDED_BY(slaves_mutex_);
  grid_counts grid_ MUSTER_GUARDED_BY(slaves_mutex_);
};

/// The response to `GET /metrics`, in Prometheus' exposition format 0.0.4.
[[nodiscard]] std::string to_prometheus_text(const registry_metrics& metrics, std::string_view version);

inline constexpr std::string_view prometheus_content_type = "text/plain; version=0.0.4; charset=utf-8";

}  // namespace muster::grid::daemon::metrics
