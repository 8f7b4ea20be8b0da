#pragma once

#include <future>
#include <memory>
#include <optional>
#include <vector>

#include "apps/daemon.hpp"
#include "apps/inspector.hpp"
#include "muster/config/programs/node_settings.hpp"
#include "muster/grid_node/node.hpp"
#include "muster/ice/nodes/replica_connector.hpp"
#include "muster/ice/nodes/replica_search.hpp"
#include "muster/ice/nodes/server_calls.hpp"
#include "muster/os/base/strand.hpp"
#include "muster/os/processes/server_host.hpp"

namespace muster::apps {

/// Runs a node's core on a strand, and connects it to the machine and to Ice. Only the main thread calls it. It must
/// outlive the communicator.
class node_driver {
 public:
  node_driver(const config::node_settings& settings, inspector& inspections, lifetime& life);

  /// Locks the data directory.
  [[nodiscard]] result<void> open();
  /// The communicator has a default locator, which servers get too. `collocated` is another locator to ask, or null.
  void start(const Ice::CommunicatorPtr& communicator, const std::shared_ptr<Ice::LocatorPrx>& collocated,
             ice::server_calls::accounts users);
  /// Blocks until all servers have stopped.
  void stop();

  /// The node has installed the servers that a replica has assigned to it.
  [[nodiscard]] const lifetime::milestone& has_servers() const noexcept { return has_servers_; }

 private:
  /// A function for any thread that passes its arguments, and the time, to this function of the core.
  template <typename Handle>
  auto input(Handle handle);
  [[nodiscard]] grid_node::options core_options(const Ice::CommunicatorPtr& communicator) const;
  void turn();
  void inspect(const grid_node::inspection_job& job);

  const config::node_settings& settings_;
  inspector& inspector_;
  event_log& log_{inspector_.log()};
  lifetime& life_;
  lifetime::milestone has_servers_;
  std::promise<void> stopped_;

  prng random_;
  std::optional<grid_node::node> core_;
  std::vector<task> early_inputs_;  ///< an earlier node's servers may end before the core exists
  std::optional<ice::replica_connector> links_;
  std::optional<ice::replica_search> search_;
  std::optional<ice::server_calls> calls_;
  os::strand strand_{{.name = "node"}};
  std::unique_ptr<os::server_host> host_;
};

}  // namespace muster::apps
