#pragma once

#include "muster/registry/node_registry.hpp"
#include "muster/registry/publisher.hpp"
#include "muster/registry/registration.hpp"

namespace muster::registry {

/// A node can start a server before a slave has the change that deploys it. So the returned callback does not pass a
/// refusal to `done` immediately. It first offers the registration to each node that is starting a server, or that runs
/// a server which the catalog does not place on that node. Any thread may call it.
[[nodiscard]] registration_done or_ask_nodes(const adapter_registration& registration, const publisher& states,
                                             node_registry& nodes, registration_done done);
[[nodiscard]] registration_done or_ask_nodes(const process_registration& registration, const publisher& states,
                                             node_registry& nodes, registration_done done);

}  // namespace muster::registry
