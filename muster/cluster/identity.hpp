#pragma once

#include <string>

#include "muster/actor/actor_address.hpp"
#include "muster/gossip/identity.hpp"
#include "muster/membership/member.hpp"

/// The folders `membership`, `gossip` and `actor` do not depend on each other, so each has its own type for the name
/// and incarnation of a cluster node. These functions convert between these types.
namespace muster::cluster {

[[nodiscard]] inline actor_node to_node(const membership::member& member) {
  return {member.name, node_incarnation{member.incarnation.value()}};
}
[[nodiscard]] inline actor_node to_node(const gossip::origin_id& origin) {
  return {std::string{origin.node.view()}, node_incarnation{origin.incarnation.value()}};
}
[[nodiscard]] inline gossip::origin_id to_origin(const actor_node& node) {
  return gossip::make_origin(node.name, node.incarnation.value());
}

}  // namespace muster::cluster
