#pragma once

#include <string>

#include "muster/actor/actor_address.hpp"
#include "muster/gossip/identity.hpp"
#include "muster/membership/member.hpp"

/// Membership, gossip and actors are independent, so each has its own type for (name, incarnation). These functions
/// convert between them.
namespace muster::cluster {

[[nodiscard]] inline actor_node to_node(const membership::member& member) {
  return {member.name, node_incarnation{member.incarnation.value()}};
}
[[nodiscard]] inline actor_node to_node(const gossip::origin_id& origin) {
  return {std::string{origin.node.view()}, node_incarnation{origin.life.value()}};
}
[[nodiscard]] inline gossip::origin_id to_origin(const actor_node& node) {
  return gossip::make_origin(node.name, node.incarnation.value());
}

}  // namespace muster::cluster
