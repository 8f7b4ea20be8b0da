#pragma once

#include <string_view>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/cluster/identity.hpp"
#include "muster/cluster/registrations.hpp"

namespace muster::cluster {

/// A node registers its actors under this key while they wait for their restart. So gossip spreads that fact, and
/// removes it when the node is gone. Internal to this folder.
inline constexpr std::string_view backoff_key = "muster.backoff";

/// Copies the changes under `backoff_key` to the table that the system's routers read.
inline void record_backoffs(actor_kernel::kernel_state& kernel, const registration_update& update) {
  for (const gossip::change& change : update.changes) {
    if (change.key.view() != backoff_key) continue;
    // A new path router does not know the incarnations of its actors yet.
    for (const actor_incarnation number : {actor_incarnation{change.entry.incarnation}, any_incarnation}) {
      kernel.backoffs.set({to_node(change.origin), std::string{change.entry.path.view()}, number}, !change.vanished);
    }
  }
}

}  // namespace muster::cluster
