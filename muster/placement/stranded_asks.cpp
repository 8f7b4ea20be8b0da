#include "muster/placement/stranded_asks.hpp"

#include <utility>

#include "muster/actor/ask.hpp"
#include "muster/actor/kernel_state.hpp"

namespace muster::placement {

void stranded_asks::handle_news(const cluster::tenant_news& update, const dispatcher& source) {
  const std::set<actor_node> formerly_reachable = std::exchange(reachable_, {});
  for (const cluster::member& known : update.members->members) {
    if (known.is_reachable) reachable_.insert(known.node);
  }
  for (const actor_node& host : formerly_reachable) {
    if (!reachable_.contains(host)) by_host_[host] = source.asks_at(host);
  }
  std::erase_if(by_host_, [&](const auto& entry) {
    const auto& [host, asks] = entry;
    if (update.members->find(host) != nullptr && !update.dead.contains(host)) return reachable_.contains(host);
    const error cause{errc::unavailable, fmt::format("the node '{}', which had the request for '{}', is gone",
                                                     host.name, source.setup().name)};
    for (const std::uint64_t number : asks) {
      if (const auto ask = source.setup().kernel->find_ask(number)) ask->fail_with(cause);
    }
    return true;
  });
}

}  // namespace muster::placement
