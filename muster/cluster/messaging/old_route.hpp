#pragma once

#include <string_view>

#include "muster/cluster/messaging/node_state.hpp"
#include "muster/cluster/messaging/peer_link.hpp"

/// Sends messages to nodes of release 0.1.0 or 0.2.0, which have no links. Each message passes through the node's
/// actor, and is sent once in its own frame. Internal to this folder.
namespace muster::cluster::old_route {

[[nodiscard]] bool has_room(const node_state& state, peer_link& link);
/// Queues a message for a peer that does not support links. Never returns `old_peer`.
[[nodiscard]] peer_link::outcome send(const node_state& state, const std::shared_ptr<peer_link>& link,
                                      const actor_address& to, std::string_view name, bytes content);

}  // namespace muster::cluster::old_route
