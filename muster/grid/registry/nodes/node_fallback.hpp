#pragma once

#include "muster/grid/registry/nodes/node_registry.hpp"
#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/registry/state/registration.hpp"

namespace muster::grid::registry {

/// A node can start a server before a slave has received the change that deploys the server. The slave would then
/// refuse the server's registration. To prevent that, these functions return a wrapper of `done`. When the wrapper gets
/// a refusal, it offers the registration to each node that may know of newer changes than the slave. Such a node is
/// starting a server, or runs a server that the slave's catalog does not assign to it. `done` gets the refusal only if
/// none of these nodes accepts. If `only_node` is set, only that node is tried. Any thread may call the wrapper.
[[nodiscard]] registration_done with_node_fallback(const adapter_registration& registration,
                                                   const std::string& only_node, const state_source& current,
                                                   node_registry& nodes, registration_done done);
[[nodiscard]] registration_done with_node_fallback(const process_registration& registration,
                                                   const std::string& only_node, const state_source& current,
                                                   node_registry& nodes, registration_done done);

}  // namespace muster::grid::registry
