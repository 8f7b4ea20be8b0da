#pragma once

#include <memory>

#include "muster/cluster/messaging/arrivals.hpp"
#include "muster/cluster/node.hpp"

namespace muster::cluster::guests {

/// Starts the actor /system/cluster/node of a guest. It accepts the same messages as a member's `node_actor`, so
/// `node`, `route` and the receptionist work with both.
[[nodiscard]] result<void> start_guest(actor_system& system, options settings, const attachment& dependencies,
                                       const std::shared_ptr<node_state>& state,
                                       const std::shared_ptr<const arrivals>& incoming);

}  // namespace muster::cluster::guests
