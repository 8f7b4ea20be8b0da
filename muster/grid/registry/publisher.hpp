#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "muster/base/event.hpp"
#include "muster/grid/registry/application_problems.hpp"
#include "muster/grid/registry/published_state.hpp"
#include "muster/grid/registry/replication_driver.hpp"
#include "muster/grid/services/kept_programs.hpp"
#include "muster/grid/services/problems/problem_tracker.hpp"
#include "muster/grid/services/view_builder.hpp"

namespace muster::registry {

/// Builds the `published_state` from the replication core, the catalog and the list of replicas. Any thread may call
/// `current`; the other functions must be called on the registry's strand.
class publisher {
 public:
  using observer = std::function<void(const published_state&)>;

  /// `endpoints.published.name` is this replica's name.
  publisher(
      std::string instance_name, replica_endpoints endpoints, const replication_driver& driver, event_log& log,
      std::function<std::int64_t()> wall_clock_ms = [] { return 0; },
      const config::service_settings& service_settings = {});

  /// Publishes the first state. Call it once the driver has loaded the store. `on_published` gets each state.
  void start(observer on_published);

  /// Returns the latest published state. It is never null after `start`.
  [[nodiscard]] std::shared_ptr<const published_state> current() const noexcept {
    return current_.load(std::memory_order_acquire);
  }

  void republish();
  /// Publishes a new state if the replication core's status has changed, such as whether it is stale or partitioned, or
  /// its `trouble` text for the operator. The core does not signal such a change, so call this whenever it has handled
  /// input.
  void republish_if_trouble_changed();
  /// Publishes a new list of the active replicas.
  void set_replicas(std::shared_ptr<const replication::replica_set> replicas);
  /// Publishes new endpoints of this replica.
  void set_endpoints(replica_endpoints endpoints);
  /// Publishes a new state of the grid's nodes and their servers.
  void set_nodes(const deployment::grid_state& nodes);
  void set_cluster(std::shared_ptr<const services::cluster_state> cluster);
  void set_agents(const catalog::named_map<catalog::hosted>& agents);
  void set_lost_agents(const agents::lost_agents& lost);
  void set_lost_address(const std::string& address);
  /// Sets the current problem of the migration from IceGrid. The first call marks the grid as migrating, and must come
  /// before `start`.
  void set_move_trouble(const std::string& trouble);
  /// Sets `published_state::knows_services` permanently, once this replica no longer waits for any node to connect.
  void confirm_services();
  /// Publishes a state which shows that the replica's strand hangs; the strand's next turn replaces it. If `successor`
  /// names a new master, that state also redirects clients to it. Does nothing unless `seen` is still the current
  /// state. Any thread may call it.
  void show_stall(std::shared_ptr<const published_state> seen, const std::string& successor);
  /// Derives the problems from the published state, and publishes them. Call it only when all parts of that state have
  /// been updated.
  void update_problems();

  [[nodiscard]] const replica_endpoints& own_endpoints() const noexcept { return own_endpoints_; }
  /// The active replicas and this one. A master adds the other slaves that it remembers.
  [[nodiscard]] std::vector<problems::replica_view> replica_views() const;
  /// Returns all known replicas. Unlike `replica_views()`, it includes the missing ones even if this replica is a
  /// slave.
  [[nodiscard]] std::vector<problems::replica_view> all_replicas() const;
  /// Appends to `views` each replica that this replica remembers and that is not listed yet.
  void add_inactive_replicas(std::vector<problems::replica_view>& views) const;
  /// Fails with `incompatible` unless all other replicas run at least the release `needed`.
  [[nodiscard]] result<void> check_all_run(catalog::release needed) const;

 private:
  /// Returns the endpoints of the last known master, or nothing if this replica has never met a master.
  [[nodiscard]] std::optional<replica_endpoints> endpoints_of_last_master() const;
  /// Returns the input for detecting problems: `replica_views()`, combined with the master's reports about its slaves.
  [[nodiscard]] std::vector<problems::replica_view> examined_replicas() const;
  void update_members();
  void update_services(published_state& state);

  std::string instance_name_;
  std::string name_;
  replica_endpoints own_endpoints_;
  const replication_driver& driver_;
  event_log& log_;
  std::function<std::int64_t()> wall_clock_ms_;
  observer on_published_;

  /// Null until the replication core has reported its first replica set.
  std::shared_ptr<const replication::replica_set> replica_set_;
  std::shared_ptr<const locator::well_known> builtins_;  ///< the registry's own objects, such as its locator
  std::shared_ptr<const replica_list> replicas_;
  std::map<std::string, service_instance> replica_instances_;  ///< the instances of the built-in service `consul`
  deployment::grid_state nodes_;
  std::shared_ptr<const services::cluster_state> cluster_;
  catalog::named_map<catalog::hosted> agents_;
  agents::lost_agents lost_agents_;
  std::string lost_address_;
  std::shared_ptr<const std::vector<node_protocol::member>> members_;
  std::vector<replication::replica_info> known_replicas_;  ///< the input from which `members_` was built
  services::kept_programs kept_{instance_name_};
  services::view_builder services_;
  bool knows_services_{false};
  std::optional<std::string> move_trouble_;
  application_problems problems_;
  problems::problem_tracker tracker_;
  bool is_examined_{false};       ///< the problems are up to date with the current state
  std::string last_master_name_;  ///< the current master, or else the last known one
  std::atomic<std::shared_ptr<const published_state>> current_;
};

}  // namespace muster::registry
