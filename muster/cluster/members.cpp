#include "muster/cluster/members.hpp"

#include <algorithm>

namespace muster::cluster {

bool member::has_role(std::string_view role) const noexcept {
  return role.empty() || std::find(roles.begin(), roles.end(), role) != roles.end();
}

const member* member_snapshot::find(const actor_node& node) const noexcept {
  const auto found = std::ranges::lower_bound(
      members, node.name, {}, [](const member& member) -> const std::string& { return member.node.name; });
  return found != members.end() && found->node == node ? &*found : nullptr;
}

std::set<actor_node> member_snapshot::reachable_nodes() const {
  std::set<actor_node> nodes;
  for (const member& known : members) {
    if (known.is_reachable) nodes.insert(known.node);
  }
  return nodes;
}

}  // namespace muster::cluster
