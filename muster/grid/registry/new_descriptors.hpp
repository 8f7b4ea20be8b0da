#pragma once

#include <set>
#include <string>

#include "muster/grid/catalog/change.hpp"
#include "muster/grid/catalog/state.hpp"
#include "muster/grid/deployment/server_features.hpp"

namespace muster::registry {

/// Whether the change deploys a server that a replica before 0.3 considers invalid. That is dangerous: while no master
/// is reachable, a node would follow such a replica and stop the server. The check expands the descriptor, which may be
/// slow.
[[nodiscard]] bool deploys_what_0_2_refuses(const catalog::change& change, const catalog::state& current);

/// Returns the nodes on which the change deploys a server that uses `feature`. This expands the descriptor, which may
/// be slow.
[[nodiscard]] std::set<std::string> nodes_that_need(const deployment::server_feature& feature,
                                                    const catalog::change& change, const catalog::state& current);

}  // namespace muster::registry
