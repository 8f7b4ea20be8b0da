#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/uuid.hpp"
#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/node/configuration.hpp"
#include "muster/grid/node/protocol/known_grid.hpp"

namespace muster::grid::node {

struct options {
  catalog::descriptor::node_facts facts{};  ///< the values of `${node.*}` in descriptors
  uuid incarnation{};                       ///< a random id that changes at each start of the node
  configuration server_configuration{};     ///< the node adds this to the configuration of each server
  /// The activation and deactivation timeout of servers that have none of their own.
  duration wait_time{std::chrono::seconds{60}};
  /// How long a failed server stays disabled. Zero: it is not disabled. Negative: until an administrator enables it.
  duration disable_on_failure{};
  bool allows_endpoints_override{false};  ///< an active server's adapter may be registered again with other endpoints
  bool maps_users{false};                 ///< map a server's user to a system account before installing the server
  bool traces_servers{false};             ///< log each change of a server's state
  bool traces_adapters{false};            ///< log each registration of an adapter
  bool traces_replicas{false};            ///< log each message in which a replica assigns servers to this node
  bool is_drained{false};                 ///< whether the node is drained, as last stored on disk
  bool is_agent{false};                   ///< the node is part of an agent, which uses the node's links to replicas
  std::string bound_address{};            ///< the agent's own address; empty for a node without an agent
  std::string advertised_address{};       ///< the address at which other machines reach `bound_address`, if it differs
  /// Whether this node may run programs. The class `node` only reports this setting to the replicas, and does not
  /// enforce it.
  bool runs_programs{true};
  /// The grid to which the node belongs, as last stored on disk. Nullopt if the node is new, or if the operator has
  /// pointed it at another grid.
  std::optional<protocol::known_grid> grid{};
  std::optional<protocol::known_grid> former_grid{};  ///< see `recovered_state::former_grid`
  std::vector<std::string> locator_addresses{};       ///< the configured locator addresses (`known_grid::configured`)
  bool starts_without_replica{false};                 ///< run the stored plans if no replica assigns servers at startup
  std::vector<catalog::descriptor::server_plan>
      stored_plans{};  ///< the plans that were last stored for `grid` or `former_grid`
  /// The revocations that `store_revocations` last stored. Nullopt unless the grid's certificates have roles, because
  /// only a role proves that the sender of a revocation is a replica.
  std::optional<trust::revocations> revoked{};
};

}  // namespace muster::grid::node
