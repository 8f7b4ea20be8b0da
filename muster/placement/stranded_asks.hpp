#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "muster/cluster/members.hpp"
#include "muster/placement/setup.hpp"

namespace muster::placement {

/// Fails this node's asks to the actors of a dead host. An unreachable host may still answer, so at first its asks are
/// only recorded. They must be recorded that early, because their keys may have a new host by the time the old one is
/// declared dead. Internal to this folder.
class stranded_asks {
 public:
  using ask_finder = std::function<std::vector<std::uint64_t>(const actor_node& host)>;

  /// Records the asks to nodes that have become unreachable. Call it while `asks_at` still knows those nodes' slots.
  void set_reachable(std::set<actor_node> reachable, const ask_finder& asks_at);
  /// Fails the recorded asks whose host is dead or is no longer a member.
  void fail_dead(const cluster::member_snapshot& members, const std::set<actor_node>& dead, const region_setup& setup);

 private:
  std::set<actor_node> reachable_;
  std::map<actor_node, std::vector<std::uint64_t>> by_host_;
};

}  // namespace muster::placement
