#pragma once

#include "muster/grid/catalog/change.hpp"
#include "muster/grid/catalog/state.hpp"

namespace muster::registry {

/// Whether the change deploys a server that a replica before 0.3 takes for invalid. Without a master, a node would then
/// stop that server. This expands the descriptor, which may take long.
[[nodiscard]] bool deploys_what_0_2_refuses(const catalog::change& change, const catalog::state& current);

}  // namespace muster::registry
