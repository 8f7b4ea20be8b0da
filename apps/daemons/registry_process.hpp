#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <Ice/Ice.h>

#include "apps/daemons/cluster_door.hpp"
#include "apps/daemons/daemon.hpp"
#include "apps/daemons/inspector.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/daemon/crypt_password_worker.hpp"
#include "muster/grid/daemon/http/http_health.hpp"
#include "muster/grid/daemon/http/http_server.hpp"
#include "muster/grid/daemon/metrics/registry_metrics.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"
#include "muster/grid/front_end/dns/server/dns_door.hpp"
#include "muster/grid/front_end/http_door.hpp"
#include "muster/grid/ice/admin/administration.hpp"
#include "muster/grid/ice/admin/verifiers.hpp"
#include "muster/grid/ice/locate/registry_host.hpp"
#include "muster/grid/ice/move/import_keeper.hpp"
#include "muster/grid/ice/nodes/node_listener.hpp"
#include "muster/grid/ice/plugins/plugin_facade.hpp"
#include "muster/grid/ice/replicas/replica_transport.hpp"
#include "muster/grid/registry/probes/condition_watch.hpp"
#include "muster/grid/registry/probes/service_prober.hpp"
#include "muster/grid/registry/probes/successor_watch.hpp"
#include "muster/grid/registry/service.hpp"
#include "muster/grid/replication/store/data_directory.hpp"
#include "muster/grid/replication/store/lmdb_store.hpp"
#include "muster/ice/base/tls_plugin.hpp"
#include "muster/net/tls_files.hpp"
#include "muster/os/strand.hpp"

namespace muster::apps {

/// Runs one registry replica, and owns its database, threads and Ice adapters.
class registry_process final : public daemon_process {
 public:
  registry_process(config::registry_settings settings, config::property_map properties, event_log& log,
                   lifetime& process_lifetime);
  /// A master with an arbiter first hands over. Then it refuses clients, so that they switch to other replicas, closes
  /// sessions and answers pending calls.
  ~registry_process() override;

  /// Checks password files, certificates and host names before it opens the database or any port.
  [[nodiscard]] result<void> open(std::function<void()> on_ready) override;
  [[nodiscard]] result<void> check() override;
  void start() override;
  [[nodiscard]] event_log& log() override { return log_; }

  /// Returns the proxy of this replica's locator. Call it only after the replica has begun to serve.
  [[nodiscard]] std::string locator() const;

  /// Call it before `open`. See `registry::service::ports::on_other_database`.
  void on_other_database(std::function<void(uuid)> handler) { on_other_database_ = std::move(handler); }

  /// Whether this replica is about to store the first token of its grid.
  [[nodiscard]] bool awaits_first_token() const;

  /// Whether it has set a damaged database aside, and has no other yet. Any thread may call it after `open`.
  [[nodiscard]] bool has_lost_database() const { return service_->current()->has_lost_database; }
  [[nodiscard]] bool knows_services() const { return service_->current()->knows_services; }

  /// For an agent in this process. Call them after `open`.
  [[nodiscard]] os::http_routes pages();
  [[nodiscard]] std::string metrics_text();
  [[nodiscard]] front_end::http_door& door() { return *http_door_; }

 private:
  class tail_directory;  // saves the end of the replication log when the replica has to discard it

  /// Checks the files and hosts named in the settings, creates the communicator, and fills in both arguments.
  [[nodiscard]] result<void> apply_settings(ice::registry_host_options& options, ice::verifier_sources& passwords);
  [[nodiscard]] result<void> open_database();
  [[nodiscard]] registry::audit_sink make_audit_sink();
  [[nodiscard]] result<void> open_passwords(ice::verifier_sources& passwords);
  void open_administration();
  [[nodiscard]] api::backend backend_on(executor& door) const;
  [[nodiscard]] result<void> add_servants(const ice::servant_context& adapters, ice::verifier_sources passwords);
  [[nodiscard]] std::string map_warning() const;
  [[nodiscard]] result<void> start_http();
  [[nodiscard]] result<void> renew_https_certificate(const net::tls_context& renewed);
  [[nodiscard]] result<void> start_dns();
  [[nodiscard]] std::string http_url() const;
  void announce_services();
  void pass_role_on();
  [[nodiscard]] os::health health() const;

  const config::registry_settings settings_;
  const config::property_map properties_;
  inspector inspector_;  ///< lets administrators read this replica's log, files and Ice admin facets
  event_log& log_{inspector_.log()};
  lifetime& lifetime_;
  metrics::registry_metrics metrics_;
  ice::own_certificate certificate_;
  std::string tls_warning_;
  std::vector<std::string> warnings_;  ///< found by `open`, and logged by `start`

  std::optional<os::data_directory> directory_;
  std::unique_ptr<os::lmdb_store> store_;
  std::unique_ptr<tail_directory> tails_;
  std::function<void(uuid)> on_other_database_{[](uuid) {}};
  std::unique_ptr<os::crypt_password_worker> client_passwords_;
  std::unique_ptr<os::crypt_password_worker> admin_passwords_;
  std::unique_ptr<os::strand> strand_;
  std::unique_ptr<os::strand> background_;      ///< for slow work, such as opening endpoints and calling observers
  std::unique_ptr<os::strand> routes_;          ///< for the routes that sessions call
  std::shared_ptr<ice::plugin_facade> facade_;  ///< plug-ins keep it until the process ends
  Ice::CommunicatorPtr communicator_;
  std::shared_ptr<ice::replica_transport> peers_;
  std::unique_ptr<arbiter::port> arbiter_;
  std::optional<ice::icegrid_bridge> bridge_;
  std::unique_ptr<ice::import_keeper> import_;
  std::unique_ptr<ice::registry_host> host_;
  std::unique_ptr<registry::service> service_;
  std::optional<ice::node_listener> nodes_;
  std::shared_ptr<registry::administration> administration_;
  std::optional<front_end::http_door> http_door_;
  std::unique_ptr<os::http_server> http_;
  std::optional<net::tls_files> https_files_;  ///< renews the certificate of `http_`
  std::optional<dns::dns_door> dns_door_;
  std::unique_ptr<os::dns_server> dns_;
  probes::service_prober prober_{settings_.services};
  std::unique_ptr<cluster_door> cluster_;
  gateway::view_sink to_gateway_;  ///< belongs to `strand_`
  std::optional<probes::condition_watch> condition_;
  std::optional<probes::successor_watch> successor_;
  bool has_started_{false};
};

}  // namespace muster::apps
