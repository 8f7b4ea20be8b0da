#pragma once

#include <memory>

#include "muster/actor/actor_system.hpp"
#include "muster/cluster/listed_seeds.hpp"
#include "muster/runtime/join_plan.hpp"

namespace muster::cluster {

/// Watches the agent's list of instances for the plan's seed `service:NAME`, for as long as the result exists. If the
/// agent lists this node at a new address of its machine, the node leaves and rejoins with that address. Fails with
/// `invalid_argument` unless the program links muster::client. Internal to this folder.
[[nodiscard]] result<listed_seeds::source> follow_service_seed(actor_system& system, const join_plan& plan,
                                                               const std::shared_ptr<event_log>& log);

}  // namespace muster::cluster
