#pragma once

#include <string>
#include <vector>
#include "muster/grid/catalog/service_tables.hpp"
#include "muster/grid/services/view.hpp"

namespace muster::services {

/// All that a replica or an agent tells Consul's clients at one moment. Any thread may read one.
struct picture {
  view services{};
  /// What was registered here. At a replica these are the instances of the database, and there is no host.
  catalog::hosted local{};
  bool knows_master{false};
  std::string leader{};              ///< the master's `HOST:PORT` for clients; empty if it is unknown
  std::vector<std::string> peers{};  ///< the same for all active replicas
};

}  // namespace muster::services
