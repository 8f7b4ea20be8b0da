#pragma once

#include <string>
#include <vector>
#include "muster/grid/catalog/service_tables.hpp"
#include "muster/grid/services/view.hpp"

namespace muster::grid::services {

/// A snapshot of the data from which a replica or an agent answers Consul's clients. Any thread may read it.
struct snapshot {
  view services{};
  /// The locally registered instances. At a replica these are the instances of the database, and there is no host.
  catalog::hosted local{};
  bool knows_master{false};
  std::string leader{};              ///< the master's `HOST:PORT` for clients; empty if it is unknown
  std::vector<std::string> peers{};  ///< the `HOST:PORT` of each active replica
};

}  // namespace muster::grid::services
