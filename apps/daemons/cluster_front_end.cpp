#include "apps/daemons/cluster_front_end.hpp"

#include <algorithm>
#include "muster/os/actor_pool.hpp"
#include "muster/runtime/join.hpp"

namespace muster::apps {

result<std::unique_ptr<cluster_front_end>> cluster_front_end::join(const config::property_map& properties,
                                                                   const std::string& replica_name, event_log& log) {
  if (std::ranges::none_of(properties, [](const auto& entry) { return entry.first.starts_with("cluster."); })) {
    return nullptr;
  }
  const auto pool = os::actor_pool::make({.threads = 1, .name = "cluster", .tellers_help = false});
  if (!pool) return fail(pool.error());
  auto joined = std::make_unique<cluster_front_end>(actor_system_options{.runs_on = *pool, .log = &log});
  auto completed = properties;
  completed.try_emplace("cluster.rejoin", "true");
  if (const auto name = "registry-" + replica_name; actor_kernel::check_name("a node's name", name)) {
    completed.try_emplace("cluster.node-name", name);
  }
  const auto node = cluster::try_join(joined->system_, {.properties = completed});
  if (!node) return fail(node.error());
  const auto keys = receptionist::try_start(joined->system_, *node, receptionist::options{}.configuration(properties));
  if (!keys) return fail(keys.error());
  joined->node_ = *node;
  joined->keys_ = *keys;
  return joined;
}

}  // namespace muster::apps
