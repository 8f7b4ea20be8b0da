#pragma once

#include "muster/actor/actor_system.hpp"
#include "muster/cluster/ready.hpp"

namespace muster::cluster {

/// Makes a dead letter of a message that was sent to another node, and fails the ask whose request it was. Internal to
/// this folder.
void report_lost(actor_system& system, const lost_message& message);

}  // namespace muster::cluster
