#pragma once

#include "muster/registry/node_registry.hpp"
#include "muster/registry/publisher.hpp"
#include "muster/registry/registration.hpp"

namespace muster::registry {

/// A node can start a server before a slave has received the change that deploys the server. The slave would then
/// refuse the server's registration. So these functions wrap `done` in a callback that, after a refusal, offers the
/// registration to the nodes that may be ahead of the slave: those that are starting a server, and those that run a
/// server which the slave's catalog does not assign to them. `done` gets the refusal only if none of these nodes
/// accepts. Any thread may call the returned callback.
[[nodiscard]] registration_done with_node_fallback(const adapter_registration& registration, const publisher& states,
                                                   node_registry& nodes, registration_done done);
[[nodiscard]] registration_done with_node_fallback(const process_registration& registration, const publisher& states,
                                                   node_registry& nodes, registration_done done);

}  // namespace muster::registry
