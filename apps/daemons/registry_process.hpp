#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <Ice/Ice.h>

#include "apps/daemons/cluster_front_end.hpp"
#include "apps/daemons/daemon.hpp"
#include "apps/daemons/daemon_certificate.hpp"
#include "apps/daemons/inspector.hpp"
#include "apps/daemons/replica_waits.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/daemon/crypt_password_worker.hpp"
#include "muster/grid/daemon/http/http_health.hpp"
#include "muster/grid/daemon/http/http_server.hpp"
#include "muster/grid/daemon/metrics/registry_metrics.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"
#include "muster/grid/front_end/dns/server/dns_front_end.hpp"
#include "muster/grid/front_end/http_front_end.hpp"
#include "muster/grid/ice/admin/administration.hpp"
#include "muster/grid/ice/admin/verifiers.hpp"
#include "muster/grid/ice/locate/registry_host.hpp"
#include "muster/grid/ice/migration/icegrid_sync.hpp"
#include "muster/grid/ice/nodes/node_listener.hpp"
#include "muster/grid/ice/plugins/plugin_facade.hpp"
#include "muster/grid/ice/replicas/reachability_watch.hpp"
#include "muster/grid/ice/replicas/replica_transport.hpp"
#include "muster/grid/registry/probes/address_watch.hpp"
#include "muster/grid/registry/probes/condition_watch.hpp"
#include "muster/grid/registry/probes/service_prober.hpp"
#include "muster/grid/registry/probes/stall_thread.hpp"
#include "muster/grid/registry/replica_runtime.hpp"
#include "muster/grid/replication/store/data_directory.hpp"
#include "muster/grid/replication/store/lmdb_store.hpp"
#include "muster/ice/base/tls_plugin.hpp"
#include "muster/net/own_certificate.hpp"
#include "muster/net/tls_files.hpp"
#include "muster/os/strand.hpp"

namespace muster::apps {

/// A replica's settings, and the objects that are created from them before the database or any port is opened.
struct replica_setup {
  /// The password checkers and the arbiter's client. Their threads call into `replica_core`, which therefore takes
  /// ownership of them and destroys them first.
  struct workers {
    std::unique_ptr<grid::daemon::crypt_password_worker> client_passwords;
    std::unique_ptr<grid::daemon::crypt_password_worker> admin_passwords;
    std::unique_ptr<arbiter::port> arbiter;
  };

  ~replica_setup() { close_communicator(); }
  /// Checks the files and hosts that the settings name, and creates the communicator.
  [[nodiscard]] result<void> apply();
  [[nodiscard]] result<void> open_passwords(std::string_view property, const std::string& file,
                                            std::unique_ptr<grid::daemon::crypt_password_worker>& worker,
                                            grid::ice::password_check& check);
  /// Destroys the communicator, so that neither Ice nor a plug-in calls into the replica any more. It may be called
  /// repeatedly.
  void close_communicator();

  const grid::daemon::registry_settings settings;
  const config::property_map properties;
  lifetime& process_lifetime;
  inspector inspections;  ///< lets administrators read this replica's log, files and Ice admin facets
  event_log& log{inspections.log()};
  grid::daemon::metrics::registry_metrics metrics{};
  net::own_certificate certificate{properties, certificate_needs_of(settings, properties), &log};
  std::string tls_warning{};
  std::vector<std::string> warnings{};  ///< logged when the replica starts
  grid::ice::registry_host_options host_options{};
  grid::ice::verifier_sources passwords{};
  workers own_workers{};
  std::unique_ptr<net::tls_files> https_files{};  ///< ownership moves to `replica_front_ends`
  std::shared_ptr<grid::ice::plugin_facade>
      facade{};  ///< the registry's interface for plug-ins, which keep it until exit
  Ice::CommunicatorPtr communicator{};
  std::optional<grid::ice::icegrid_bridge> bridge{};
};

/// A replica's locked directory, and the database in it.
struct replica_storage final : grid::registry::diverged_tail_files {
  replica_storage(grid::replication::data_directory locked, const grid::daemon::registry_settings& own)
      : directory{std::move(locked)}, settings{own} {}

  /// Saves to a file the changes that the replica drops from the end of its replication log because the master lacks
  /// them.
  result<std::string> save(const grid::replication::save_tail& tail) override;
  result<std::vector<std::string>> find_undecided() override;
  result<std::string> save_database(const grid::registry::backup& data) override;
  void mark_stale(bool is_stale) override;

  grid::replication::data_directory directory;
  const grid::daemon::registry_settings& settings;
  std::unique_ptr<grid::replication::lmdb_store> store;
};

/// The node that runs in the same process as a replica, if there is one.
struct own_node {
  /// Called with the old and the new database id when the replica switches to another database.
  std::function<void(uuid, uuid)> on_other_database{[](uuid, uuid) {}};
  grid::trust::revocations revoked{};
};

/// Owns the replica's runtime, its strands, its Ice adapters, and its front ends for HTTP and DNS. These call each
/// other from several threads, so the destructor stops the strands and destroys the communicator before any member is
/// destroyed.
class replica_core {
 public:
  replica_core(replica_setup& setup, replica_storage& storage) : setup_{setup}, storage_{storage} {}
  /// Refuses clients, so that they switch to other replicas. Then it closes sessions and answers pending calls.
  ~replica_core();

  [[nodiscard]] result<void> open(std::function<void()> on_ready, const own_node& node);
  void start();
  /// Sends each new view of the services to `sink`, the bridge to the cluster of actors.
  void attach_cluster_bridge(grid::services::cluster_bridge::view_sink sink);
  /// On a master with an arbiter, performs a switchover to a slave. Blocks for a few seconds at most.
  void pass_role_on();
  void leave_rollouts() {
    if (has_started_) administration_->rollouts().leave();
  }

  [[nodiscard]] grid::registry::replica_runtime& runtime() const { return *runtime_; }
  [[nodiscard]] const grid::ice::registry_host& host() const { return *host_; }
  /// Publishes the machine's current addresses in the replica's endpoints, and returns its new internal proxy. Blocks
  /// until the background thread has done so.
  [[nodiscard]] grid::catalog::encoded_proxy publish_current_addresses();
  [[nodiscard]] arbiter::port* arbiter() const { return workers_.arbiter.get(); }
  [[nodiscard]] grid::front_end::http_front_end& http_front_end() { return *http_front_end_; }
  /// Opens the DNS port. Call it once, before `start`. Destroy the returned server before this object.
  [[nodiscard]] result<std::unique_ptr<grid::front_end::dns::dns_server>> listen_for_dns();

 private:
  [[nodiscard]] grid::registry::audit_sink make_audit_sink();
  [[nodiscard]] result<grid::registry::trust_ports> open_trust(const own_node& node);
  void open_administration();
  [[nodiscard]] grid::front_end::api::backend backend_on(executor& strand) const;
  [[nodiscard]] result<void> add_servants(const grid::ice::servant_context& adapters);
  void announce_services();

  replica_setup& setup_;
  replica_storage& storage_;
  const grid::daemon::registry_settings& settings_{setup_.settings};
  event_log& log_{setup_.log};
  os::strand strand_{{.name = "replica"}};
  os::strand background_{{.name = "background"}};  ///< for slow work, such as opening endpoints and calling observers
  /// Runs the API requests that arrive through Ice admin sessions.
  os::strand routes_{{.name = "routes", .queue_max = 1024}};
  std::optional<grid::ice::node_listener> nodes_;
  std::shared_ptr<grid::registry::administration> administration_;
  std::optional<grid::front_end::http_front_end> http_front_end_;
  std::optional<grid::front_end::dns::dns_front_end> dns_front_end_;
  grid::registry::probes::service_prober prober_{settings_.services};
  grid::services::cluster_bridge::view_sink to_cluster_bridge_;  ///< used only on `strand_`
  std::shared_ptr<grid::ice::replica_transport> peers_;
  std::unique_ptr<grid::ice::registry_host> host_;
  std::unique_ptr<grid::registry::replica_runtime>
      runtime_;  ///< calls the members above, so it is destroyed before them
  replica_setup::workers workers_{std::move(setup_.own_workers)};
  bool has_started_{false};
};

/// A replica's ports for HTTP and DNS, and its membership in a cluster of actors.
class replica_front_ends {
 public:
  replica_front_ends(replica_setup& setup, replica_core& core) : setup_{setup}, core_{core} {}
  /// Stops the front end first, so that the HTTP server can still send the rejections of its queued requests.
  ~replica_front_ends() { core_.http_front_end().stop(); }

  [[nodiscard]] result<void> open(grid::daemon::http_routes pages);
  /// Announces the HTTP URL and starts the bridge to the cluster. Call it after the core has started.
  void start();

 private:
  [[nodiscard]] result<void> open_http(grid::daemon::http_routes pages);
  [[nodiscard]] result<void> renew_https_certificate(const net::tls_context& renewed);

  replica_setup& setup_;
  replica_core& core_;
  std::unique_ptr<cluster_front_end> cluster_;  ///< destroyed after the ports close, because leaving can be slow
  std::unique_ptr<grid::front_end::dns::dns_server> dns_;
  std::unique_ptr<grid::daemon::http_server> http_;
  std::unique_ptr<net::tls_files> https_files_{std::move(setup_.https_files)};  ///< renews the certificate of `http_`
};

/// Runs one registry replica. Each of its parts uses only those declared before it, and they are destroyed in reverse
/// order.
class registry_process final : public daemon_process {
 public:
  registry_process(grid::daemon::registry_settings settings, config::property_map properties, event_log& log,
                   lifetime& process_lifetime)
      : setup_{std::move(settings), std::move(properties), process_lifetime, inspector{log}} {}
  /// Stops the replica. A master with an arbiter first performs a switchover, while it is still serving.
  ~registry_process() override;

  /// Checks password files, certificates and host names before it opens the database or any port.
  [[nodiscard]] result<void> open(std::function<void()> on_ready) override;
  [[nodiscard]] result<void> check() override { return setup_.apply(); }
  void start() override;
  [[nodiscard]] event_log& log() override { return setup_.log; }

  /// Returns the proxy of this replica's locator. Call it only after the replica has begun to serve.
  [[nodiscard]] std::string locator() const;

  /// Connects the replica to the node in this process. Call it before `open`.
  void set_own_node(own_node node) { node_ = std::move(node); }

  /// Leaves the running rollouts to the next master. Call it before stopping any server, which would fail its rollout.
  void leave_rollouts() {
    if (core_) core_->leave_rollouts();
  }
  /// Whether this replica is about to store the first admin token of its grid.
  [[nodiscard]] bool awaits_first_token() const;
  /// Whether another replica, or a node other than `own_node`, is connected.
  [[nodiscard]] bool has_peers(std::string_view own_node) const;

  /// Whether the replica has set a corrupt database aside and has no new one yet. Any thread may call it after `open`.
  [[nodiscard]] bool has_lost_database() const { return core_->runtime().current()->origin.is_lost; }
  [[nodiscard]] bool is_empty() const { return core_->runtime().current()->term.is_none(); }
  [[nodiscard]] bool awaits_bootstrap() const { return core_->runtime().current()->origin.awaits_bootstrap; }
  [[nodiscard]] std::string status_message() const { return core_->runtime().current()->status_message; }
  [[nodiscard]] bool knows_services() const { return core_->runtime().current()->knows_services; }

  /// An agent in this process serves the replica's pages and routes through these functions. Call them after `open`.
  [[nodiscard]] grid::daemon::http_routes pages();
  [[nodiscard]] std::string metrics_text();
  [[nodiscard]] grid::front_end::http_front_end& http_front_end() { return core_->http_front_end(); }

 private:
  [[nodiscard]] result<void> open_storage();
  /// During a migration, keeps clients out until this replica has first reached IceGrid. Until then it knows none of
  /// IceGrid's servers, so clients get better answers from an IceGrid slave.
  [[nodiscard]] result<void> hold_clients_for_icegrid(const grid::replication::data_directory& directory);
  [[nodiscard]] grid::node::protocol::disk_warning map_warning() const;
  [[nodiscard]] grid::daemon::health health() const;

  std::optional<own_node> node_;
  replica_setup setup_;
  std::optional<replica_storage> storage_;
  std::optional<replica_core> core_;
  std::optional<grid::registry::probes::stall_thread> stall_;
  std::optional<grid::registry::probes::condition_watch> condition_;
  std::optional<grid::registry::probes::address_watch> address_;
  std::optional<grid::ice::reachability_watch> reachability_;
  std::optional<wait_log> waits_;
  std::optional<replica_front_ends> front_ends_;
  std::unique_ptr<grid::ice::icegrid_sync> import_;
};

}  // namespace muster::apps
