#pragma once

#include <chrono>

#include "muster/base/instant.hpp"
#include "muster/base/uuid.hpp"
#include "muster/descriptor/server_plan.hpp"
#include "muster/grid_node/configuration.hpp"

namespace muster::grid_node {

struct options {
  descriptor::node_facts facts{};
  uuid incarnation{};
  configuration added{};  ///< the node adds this to the configuration of each server
  /// The activation and deactivation timeout of servers that have none of their own.
  duration wait_time{std::chrono::seconds{60}};
  /// How long a failed server stays disabled. Zero: it is not disabled. Negative: until an administrator enables it.
  duration disable_on_failure{};
  bool allows_endpoints_override{false};  ///< a second registration may replace that of an active server
  bool maps_users{false};                 ///< each installation begins with `map_user`
  bool traces_servers{false};             ///< log each change of a server's state
  bool traces_adapters{false};            ///< log each registration
  bool traces_replicas{false};            ///< log each assignment
};

}  // namespace muster::grid_node
