#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "muster/base/event.hpp"
#include "muster/grid/registry/replica/application_problems.hpp"
#include "muster/grid/registry/replica/replica_directory.hpp"
#include "muster/grid/registry/replica/replication_driver.hpp"
#include "muster/grid/services/kept_programs.hpp"
#include "muster/grid/services/problems/problem_tracker.hpp"
#include "muster/grid/services/view_builder.hpp"

namespace muster::grid::registry {

/// Builds the `published_state` from the replication core, the catalog and the list of replicas. Call its functions on
/// the registry's strand, unless their comment allows any thread.
class publisher {
 public:
  using observer = std::function<void(const published_state&)>;

  struct options {
    std::string instance_name;
    replica_report own_report;  ///< `published.name` is this replica's name
    daemon::service_settings services;
    bool is_migrating{false};  ///< a migration from IceGrid is in progress
  };

  struct ports {
    executor& strand;
    const replication_driver& driver;
    event_log& log;
    std::function<std::int64_t()> wall_clock_ms;
  };

  publisher(options settings, ports dependencies);

  /// Publishes the first state. Call it once the driver has loaded the store. `on_published` gets each state.
  void start(observer on_published);

  /// Returns the latest published state. It is never null after `start`. Any thread may call it.
  [[nodiscard]] std::shared_ptr<const published_state> current() const noexcept {
    return current_.load(std::memory_order_acquire);
  }

  void republish();
  /// Publishes a new state if the replication core's status has changed, such as whether it is stale or partitioned, or
  /// its `status_message` for the operator. The core does not signal such a change, so call this whenever it has
  /// handled input.
  void republish_if_status_changed();
  /// Publishes a new list of the active replicas.
  void set_replicas(std::shared_ptr<const replication::replica_set> replicas);
  /// Rebuilds the list of the active replicas, in which this replica's role may have changed.
  void republish_replicas() { set_replicas(replica_set_); }
  /// Publishes a new report of this replica. Only `replica_runtime::edit_report` calls it.
  void set_report(replica_report own);
  /// Publishes a new state of the grid's nodes and their servers.
  void set_nodes(const deployment::grid_state& nodes);
  void set_agents(const catalog::named_map<catalog::hosted>& agents);
  void set_lost_agents(const services::agents::lost_agents& lost);
  /// Sets `published_state::knows_services` permanently, once this replica no longer waits for any node to connect.
  void confirm_services();
  /// Derives the problems from the published state, and publishes them. Call it only when all parts of that state have
  /// been updated.
  void update_problems();

  /// The reports of all replicas, brought up to date with the replication core.
  [[nodiscard]] const replica_directory& directory();
  [[nodiscard]] replica_directory::views active_views() { return directory_.active_views(*current(), local()); }
  [[nodiscard]] replica_directory::views known_views() { return directory_.known_views(*current(), local()); }

  // Any thread may call the following functions.
  void set_cluster(std::shared_ptr<const services::cluster_state> cluster);
  /// Reports that the machine no longer has this address of the replica. An empty text clears the problem.
  void set_lost_address(std::string address);
  /// Reports a problem of the migration from IceGrid. An empty text clears it.
  void set_migration_problem(std::string migration_problem);
  /// Passes the list of all replicas and the replication status, taken at the same moment, to `done`. A stalled replica
  /// lists only itself.
  void list_replicas(std::function<void(const replica_directory::views&, const replication::status&)> done);
  /// Publishes a state which shows that the replica's strand hangs; the strand's next turn replaces it. If `successor`
  /// names a new master, that state also redirects clients to it. Does nothing unless `seen` is still the current
  /// state.
  void show_stall(std::shared_ptr<const published_state> seen, const std::string& successor);

 private:
  /// Also brings `directory_` up to date.
  [[nodiscard]] local_status local();
  void update_services(published_state& state);

  std::string instance_name_;
  std::string name_;
  executor& strand_;
  const replication_driver& driver_;
  event_log& log_;
  std::function<std::int64_t()> wall_clock_ms_;
  observer on_published_;

  /// Null until the replication core has reported its first replica set.
  std::shared_ptr<const replication::replica_set> replica_set_;
  replica_directory directory_;
  std::shared_ptr<const locator::well_known> builtins_;        ///< the registry's own objects, such as its locator
  std::map<std::string, service_instance> replica_instances_;  ///< the instances of the built-in service `consul`
  deployment::grid_state nodes_;
  std::shared_ptr<const services::cluster_state> cluster_;
  catalog::named_map<catalog::hosted> agents_;
  services::agents::lost_agents lost_agents_;
  std::string lost_address_;
  services::kept_programs kept_{instance_name_};
  services::view_builder services_;
  bool knows_services_{false};
  std::optional<std::string> migration_problem_;
  application_problems problems_;
  services::problems::problem_tracker tracker_;
  bool is_examined_{false};  ///< the problems are up to date with the current state
  std::atomic<std::shared_ptr<const published_state>> current_;
};

}  // namespace muster::grid::registry
