#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "muster/cluster/members.hpp"
#include "muster/placement/setup.hpp"

namespace muster::placement {

/// Fails this node's asks to the actors of a host that is dead. A silent host may still answer, so its asks are only
/// noted: by the time of its death, the same keys may have a new host. Internal to this folder.
class stranded_asks {
 public:
  using ask_finder = std::function<std::vector<std::uint64_t>(const actor_node& host)>;

  /// Notes the asks at the nodes that are no longer reachable. Call it while `asks_at` still knows their slots.
  void set_reachable(std::set<actor_node> reachable, const ask_finder& asks_at);
  /// Fails the noted asks whose host is dead, or is no member any more.
  void fail_dead(const cluster::member_snapshot& members, const std::set<actor_node>& dead, const region_setup& setup);

 private:
  std::set<actor_node> reachable_;
  std::map<actor_node, std::vector<std::uint64_t>> by_host_;
};

}  // namespace muster::placement
