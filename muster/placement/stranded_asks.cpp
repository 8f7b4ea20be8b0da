#include "muster/placement/stranded_asks.hpp"

#include <utility>

#include "muster/actor/kernel/ask.hpp"
#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::placement {

void stranded_asks::set_reachable(std::set<actor_node> reachable, const ask_finder& asks_at) {
  for (const actor_node& host : std::exchange(reachable_, std::move(reachable))) {
    if (!reachable_.contains(host)) by_host_[host] = asks_at(host);
  }
  std::erase_if(by_host_, [&](const auto& entry) { return reachable_.contains(entry.first); });
}

void stranded_asks::fail_dead(const cluster::member_snapshot& members, const std::set<actor_node>& dead,
                              const region_setup& setup) {
  std::erase_if(by_host_, [&](const auto& entry) {
    const auto& [host, asks] = entry;
    if (members.find(host) != nullptr && !dead.contains(host)) return false;
    const error cause{
        errc::unavailable,
        fmt::format(
            "the node '{}', which had the request for '{}', is gone; the request may or may not have been handled",
            host.name, setup.name)};
    for (const std::uint64_t number : asks) {
      if (const auto ask = setup.kernel->asks().find(number)) ask->fail_with(cause);
    }
    return true;
  });
}

}  // namespace muster::placement
