#include "muster/grid/registry/replica/replication_options.hpp"

#include <algorithm>

namespace muster::grid::registry {
namespace {

std::string how_to_delete_record(const arbiter::options& arbiter) {
  if (arbiter.kind == "etcd") return fmt::format(" with `etcdctl del /muster/{}`", arbiter.key);
  // Without a namespace, kubectl uses that of its own context, where another grid may have a Lease of the same name.
  if (arbiter.kubernetes_namespace.empty()) {
    return fmt::format(" with `kubectl delete lease {} -n NAMESPACE`, using this pod's namespace", arbiter.key);
  }
  return fmt::format(" with `kubectl delete lease {} -n {}`", arbiter.key, arbiter.kubernetes_namespace);
}

}  // namespace

replication::options to_replication_options(const daemon::registry_settings& settings) {
  replication::options options;
  options.name = settings.replica_name;
  options.role = settings.is_master() ? replication::role::master : replication::role::slave;
  options.master_name = daemon::master_replica_name;
  options.keeps_role = !settings.first_role.empty();
  // Allow a bootstrap only on a server agent, because the bootstrap command authenticates with the `root-token` file,
  // which other replicas lack.
  options.can_bootstrap =
      settings.first_role == "slave" && settings.services.accepts_agents && !settings.access.first_token_file.empty();
  options.force = settings.start.force;
  options.initdb_from_replica = settings.start.initialise_from_replica;
  options.read_only = settings.start.read_only;
  const auto& configured = settings.replication;
  options.active_slaves_min = configured.active_slaves_min;
  options.startup_check_timeout = configured.discovery_timeout;
  options.search_timeout = configured.discovery_timeout;
  options.acknowledge_timeout = configured.acknowledge_timeout;
  options.heartbeat_interval = configured.heartbeat_interval;
  options.master_silence_timeout = configured.master_silence_timeout;
  options.batch_changes_max = configured.batch_changes_max;
  options.message_bytes_max = configured.snapshot_chunk_bytes;
  options.proposals_max = settings.requests.changes_waiting_max;
  options.log_entries_max = configured.log_changes_max;
  options.log_bytes_max = configured.log_bytes_max;
  options.log_bytes_hard_max = std::max(options.log_bytes_hard_max, options.log_bytes_max);
  options.sessions_max = configured.slaves_max;
  options.failover_timeout = configured.takeover_timeout;
  // With an arbiter, pause only briefly between searches for replicas, because a bootstrap or a promotion has to wait
  // until a search has ended.
  if (!settings.arbiter.kind.empty()) options.retry_delay_max = std::chrono::seconds{1};
  // Kubernetes compacts its history itself, and its tools take a Lease that is not renewed for abandoned.
  options.may_idle = settings.arbiter.kind == "etcd";
  options.record_removal = how_to_delete_record(settings.arbiter);
  return options;
}

}  // namespace muster::grid::registry
