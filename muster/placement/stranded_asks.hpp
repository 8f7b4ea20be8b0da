#pragma once

#include <map>
#include <set>
#include <vector>

#include "muster/cluster/tenant.hpp"
#include "muster/placement/dispatcher.hpp"

namespace muster::placement {

/// Fails this node's asks to the actors of a host that is dead. A silent host may still answer, so its asks are only
/// noted: by the time of its death, the same keys may have a new host. Internal to this folder.
class stranded_asks {
 public:
  /// Call it before the dispatcher's routes follow these news.
  void handle_news(const cluster::tenant_news& update, const dispatcher& source);

 private:
  std::set<actor_node> reachable_;
  std::map<actor_node, std::vector<std::uint64_t>> by_host_;
};

}  // namespace muster::placement
