#include "muster/cluster/core/peer_table.hpp"

#include <algorithm>

#include "muster/base/invariant.hpp"
#include "muster/cluster/identity.hpp"

namespace muster::cluster {

known_node_ptr make_known_node(const membership::member_ptr& member) {
  actor_node node = to_node(*member);
  gossip::origin_id origin = to_origin(node);
  return known_node_ptr{new known_node{member, std::move(node), std::move(origin)}};
}

known_node_ptr known_node_pool::share(const membership::member_ptr& member) {
  if (const auto found = nodes_.find(member.get()); found != nodes_.end()) return found->second;
  if (nodes_.size() >= prune_at_size_) {
    std::erase_if(nodes_, [](const auto& entry) { return entry.second->use_count() == 1; });
    prune_at_size_ = std::max<std::size_t>(1024, 2 * nodes_.size());
  }
  return nodes_.emplace(member.get(), make_known_node(member)).first->second;
}

const known_node* peer_table::find(std::string_view name) const {
  const auto found = peers_.find(name);
  return found == peers_.end() ? nullptr : found->get();
}

const known_node* peer_table::find(const actor_node& node) const {
  const known_node* const found = find(node.name);
  return found != nullptr && found->node == node ? found : nullptr;
}

void peer_table::add(known_node_ptr peer) {
  const bool is_new = peers_.insert(std::move(peer)).second;
  MUSTER_INVARIANT(is_new, "one incarnation of a node is a member at a time");
}

known_node_ptr peer_table::take(std::string_view name) {
  const auto found = peers_.find(name);
  MUSTER_INVARIANT(found != peers_.end(), "the peer to remove is in the table");
  known_node_ptr out = *found;
  peers_.erase(found);
  set_reachable(out->node.name, /*is_reachable=*/true);  // erases it from `unreachable_`
  clear_stale(out->node.name);
  return out;
}

void peer_table::set_reachable(std::string_view name, bool is_reachable) {
  if (!is_reachable) {
    unreachable_.emplace(name);
  } else if (const auto found = unreachable_.find(name); found != unreachable_.end()) {
    unreachable_.erase(found);
  }
}

void peer_table::clear_stale(std::string_view name) {
  if (const auto found = stale_until_.find(name); found != stale_until_.end()) stale_until_.erase(found);
}

instant peer_table::next_stale_deadline() const {
  instant out = instant_never;
  for (const auto& [name, deadline] : stale_until_) {
    out = std::min(out, deadline);
  }
  return out;
}

std::vector<std::string> peer_table::overdue_stale(instant now) const {
  std::vector<std::string> out;
  for (const auto& [name, deadline] : stale_until_) {
    if (deadline <= now) out.push_back(name);
  }
  return out;
}

}  // namespace muster::cluster
