#include "muster/locator/balancing.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "muster/locator/key_order.hpp"

namespace muster::locator {
namespace {

using descriptor::load_balancing;

struct candidate {
  const descriptor::adapter_entry* adapter{};
  catalog::proxy_view proxy{};  // null unless the adapter is active
  bool is_startable{false};
  float load{0};
  std::uint64_t tie_breaker{0};  // random; decides between equal loads
};

using candidates = boost::container::small_vector<candidate, 8>;

struct usable_members {
  candidates preferred;
  candidates last_resort;
};

usable_members usable_members_of(const catalog::replica_group& group, const activity& running, encoding requested) {
  usable_members members;
  for (const auto& member : group.deployed_members) {
    const auto& adapter = member.entry;
    if (const auto* active = running.adapters.find(adapter.id)) {
      const auto proxy = catalog::trusted_view(active->proxy());
      if (proxy.is_null() || !supports_encoding(proxy, requested)) continue;
      const auto* node = running.nodes.find(adapter.node);
      const bool is_silent = node != nullptr && node->presence == node_presence::silent;
      (is_silent ? members.last_resort : members.preferred).push_back({&adapter, proxy});
    } else if (const auto start = running.startability_of(adapter); start == startability::last_resort) {
      members.last_resort.push_back({&adapter});
    } else if (start != startability::none) {
      members.preferred.push_back({.adapter = &adapter, .is_startable = start == startability::startable});
    }
  }
  return members;
}

// Adapters may name a group that no application deploys yet. Such a group returns all its members.
const descriptor::replica_group_entry& rules_of(const catalog::replica_group& group) {
  static const auto undeployed = [] {
    descriptor::replica_group_entry rules;
    rules.n_replicas = 0;
    return rules;
  }();
  return group.is_deployed() ? group.deployment->entry : undeployed;
}

std::size_t sample_of(std::string_view minutes) noexcept {
  if (minutes == "15") return 2;
  return minutes == "5" ? 1 : 0;
}

bool has_lower_id(const candidate& left, const candidate& right) {
  return key_less(std::string_view{left.adapter->id}, std::string_view{right.adapter->id});
}

bool has_precedence(const candidate& left, const candidate& right) {
  if (left.adapter->priority == right.adapter->priority) return has_lower_id(left, right);
  return left.adapter->priority < right.adapter->priority;
}

void order(candidates& list, const descriptor::replica_group_entry& rules, const activity& running, std::uint64_t turn,
           prng& random) {
  if (list.size() < 2) return;
  switch (rules.policy) {
    case load_balancing::random:
      for (std::size_t left = list.size(); left > 1; --left) std::swap(list[left - 1], list[random.below(left)]);
      return;
    case load_balancing::adaptive:
      for (auto& member : list) {
        member.load = running.load_of(*member.adapter, sample_of(rules.load_sample));
        member.tie_breaker = random();
      }
      std::sort(list.begin(), list.end(), [](const candidate& left, const candidate& right) {
        return std::tie(left.load, left.tie_breaker) < std::tie(right.load, right.tie_breaker);
      });
      return;
    case load_balancing::round_robin:
      // The rotation is over the usable members only. If it were over all members, the one after a dead member would
      // get the requests of both.
      std::sort(list.begin(), list.end(), has_lower_id);
      std::rotate(list.begin(), list.begin() + static_cast<std::ptrdiff_t>(turn % list.size()), list.end());
      return;
    case load_balancing::ordered: std::sort(list.begin(), list.end(), has_precedence); return;
  }
}

}  // namespace

selection select_members(const catalog::replica_group& group, const activity& running, encoding requested,
                         round_robin_counters* turns, prng& random) {
  const auto& rules = rules_of(group);
  const auto wanted =
      rules.n_replicas == 0 ? group.deployed_members.size() : static_cast<std::size_t>(std::max(rules.n_replicas, 1));
  auto members = usable_members_of(group, running, requested);
  selection selected;
  if (members.preferred.empty() && members.last_resort.empty()) return selected;
  const bool takes_turn = rules.policy == load_balancing::round_robin && turns != nullptr;
  const std::uint64_t turn = takes_turn ? turns->next(group.id()) : random();

  for (auto* list : {&members.preferred, &members.last_resort}) {
    if (!selected.proxies.empty()) break;
    order(*list, rules, running, turn, random);
    for (const auto& member : *list) {
      if (!member.proxy.is_null() && selected.proxies.size() < wanted) selected.proxies.push_back(member.proxy);
    }
  }

  auto& missing = selected.missing;
  missing.concurrency = wanted;
  if (selected.proxies.empty()) {
    for (const auto& member : members.preferred) missing.adapters.push_back(member.adapter->id);
    for (const auto& member : members.last_resort) missing.adapters.push_back(member.adapter->id);
    return selected;
  }
  for (std::size_t at = 0; at < std::min(wanted, members.preferred.size()); ++at) {
    if (members.preferred[at].is_startable) missing.adapters.push_back(members.preferred[at].adapter->id);
  }
  return selected;
}

}  // namespace muster::locator
