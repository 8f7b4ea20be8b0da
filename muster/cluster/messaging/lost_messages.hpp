#pragma once

#include "muster/actor/actor_system.hpp"
#include "muster/cluster/core/ready.hpp"

namespace muster::cluster {

/// Publishes a dead letter for a message that was sent to another node. If the message was a request, also fails its
/// ask. Internal to this folder.
void report_lost(actor_system& system, const lost_message& message);

}  // namespace muster::cluster
