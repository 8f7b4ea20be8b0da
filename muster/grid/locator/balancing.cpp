#include "muster/grid/locator/balancing.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "muster/grid/catalog/hash.hpp"
#include "muster/grid/locator/key_order.hpp"

namespace muster::locator {
namespace {

using descriptor::load_balancing;

struct candidate {
  const descriptor::adapter_entry* adapter{};
  catalog::proxy_view proxy{};  // null unless the adapter is active
  bool starts_soon{false};
  float load{0};
  std::uint64_t tie_breaker{0};  // random; decides between equal loads

  [[nodiscard]] std::string_view id() const noexcept { return adapter->id; }
};

using candidates = boost::container::small_vector<candidate, 8>;

struct usable_members {
  candidates preferred;
  candidates last_resort;
};

usable_members usable_members_of(const catalog::replica_group& group, const activity& activity, encoding requested) {
  usable_members members;
  for (const auto& member : group.deployed_members) {
    const auto& adapter = member.entry;
    if (const auto* active = activity.adapters.find(adapter.id)) {
      const auto proxy = catalog::trusted_view(active->proxy());
      if (proxy.is_null() || !supports_encoding(proxy, requested)) continue;
      const auto* node = activity.nodes.find(adapter.node);
      const bool is_silent = node != nullptr && node->presence == node_presence::silent;
      (is_silent || activity.is_failing(adapter.id) ? members.last_resort : members.preferred)
          .push_back({&adapter, proxy});
    } else if (const auto start = activity.startability_of(adapter); start == startability::last_resort) {
      members.last_resort.push_back({&adapter});
    } else if (start != startability::none) {
      members.preferred.push_back({.adapter = &adapter, .starts_soon = starts_soon(start)});
    }
  }
  return members;
}

// Returns the settings of a replica group. If adapters name the group but no application defines it yet, returns
// defaults with `n_replicas = 0`, so that a reply contains all members.
const descriptor::replica_group_entry& settings_of(const catalog::replica_group& group) {
  static const auto undeployed_settings = [] {
    descriptor::replica_group_entry settings;
    settings.n_replicas = 0;
    return settings;
  }();
  return group.is_deployed() ? group.deployment->entry : undeployed_settings;
}

std::size_t load_index_of(std::string_view minutes) noexcept {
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

std::uint32_t member_hash(std::string_view id) noexcept { return static_cast<std::uint32_t>(catalog::hash_bytes(id)); }

// Returns the index of the member that follows `last` in `list`, which is sorted by id. Round robin uses this instead
// of a request counter, which would skip or repeat members whenever the list grows or shrinks.
std::size_t position_after(round_robin_turn last, const candidates& list, const catalog::replica_group& group) {
  const std::size_t position = last.position;
  if (position < list.size() && member_hash(list[position].id()) == last.member) return (position + 1) % list.size();
  for (const auto& member : group.deployed_members) {
    if (member_hash(member.entry.id) != last.member) continue;
    const auto next = std::upper_bound(list.begin(), list.end(), candidate{&member.entry}, has_lower_id);
    return static_cast<std::size_t>(next - list.begin()) % list.size();
  }
  // An update has removed the last chosen member, so continue with its recorded successor. If that is gone too, start
  // again at the first member, as IceGrid does after a group was empty.
  const auto successor = std::find_if(list.begin(), list.end(), [&](const candidate& member) {
    return static_cast<std::uint16_t>(member_hash(member.id())) == last.successor;
  });
  return static_cast<std::size_t>(successor - list.begin()) % list.size();
}

// Chooses the next member of `list`, records the choice in `last_turn`, and returns the member's index.
std::size_t take_turn(std::atomic<round_robin_turn>& last_turn, const candidates& list,
                      const catalog::replica_group& group) {
  auto last = last_turn.load(std::memory_order_relaxed);
  while (true) {
    const auto position = position_after(last, list, group);
    const round_robin_turn next{member_hash(list[position].id()), static_cast<std::uint16_t>(position),
                                static_cast<std::uint16_t>(member_hash(list[(position + 1) % list.size()].id()))};
    if (last_turn.compare_exchange_weak(last, next, std::memory_order_relaxed)) return position;
  }
}

void order_in_turn(candidates& list, const catalog::replica_group& group, round_robin_counters* counters,
                   prng& random) {
  std::sort(list.begin(), list.end(), has_lower_id);
  auto* last_turn = counters != nullptr ? counters->last_turn_of(group.id()) : nullptr;
  const std::size_t first = last_turn != nullptr ? take_turn(*last_turn, list, group) : random.below(list.size());
  std::rotate(list.begin(), list.begin() + static_cast<std::ptrdiff_t>(first), list.end());
}

void order_by_policy(candidates& list, const catalog::replica_group& group, const activity& activity,
                     round_robin_counters* counters, prng& random) {
  if (list.empty()) return;
  const auto& settings = settings_of(group);
  switch (settings.policy) {
    case load_balancing::random:
      for (std::size_t remaining = list.size(); remaining > 1; --remaining) {
        std::swap(list[remaining - 1], list[random.below(remaining)]);
      }
      return;
    case load_balancing::adaptive:
      for (auto& member : list) {
        member.load = activity.load_of(*member.adapter, load_index_of(settings.load_sample));
        member.tie_breaker = random();
      }
      std::sort(list.begin(), list.end(), [](const candidate& left, const candidate& right) {
        return std::tie(left.load, left.tie_breaker) < std::tie(right.load, right.tie_breaker);
      });
      return;
    case load_balancing::round_robin: order_in_turn(list, group, counters, random); return;
    case load_balancing::ordered: std::sort(list.begin(), list.end(), has_precedence); return;
  }
}

usable_members ordered_members_of(const catalog::replica_group& group, const activity& activity, encoding requested,
                                  round_robin_counters* counters, prng& random) {
  auto members = usable_members_of(group, activity, requested);
  order_by_policy(members.preferred, group, activity, counters, random);
  // Pass the round-robin counters only if there was no preferred member, so that one request advances them only once.
  order_by_policy(members.last_resort, group, activity, members.preferred.empty() ? counters : nullptr, random);
  return members;
}

std::vector<std::string> ids_of(const usable_members& members) {
  std::vector<std::string> ids;
  ids.reserve(members.preferred.size() + members.last_resort.size());
  for (const auto& member : members.preferred) ids.emplace_back(member.id());
  for (const auto& member : members.last_resort) ids.emplace_back(member.id());
  return ids;
}

}  // namespace

selection select_members(const catalog::replica_group& group, const activity& activity, encoding requested,
                         round_robin_counters* counters, prng& random, const member_preference& preference) {
  const auto n_replicas = settings_of(group).n_replicas;
  const auto wanted_count =
      n_replicas == 0 ? group.deployed_members.size() : static_cast<std::size_t>(std::max(n_replicas, 1));
  auto members = ordered_members_of(group, activity, requested, counters, random);
  selection selected;
  for (auto* list : {&members.preferred, &members.last_resort}) {
    apply_preference(*list, preference);
    if (!selected.proxies.empty()) continue;
    for (const auto& member : *list) {
      if (!member.proxy.is_null() && selected.proxies.size() < wanted_count) selected.proxies.push_back(member.proxy);
    }
  }

  bool waits = selected.proxies.empty();
  std::size_t remaining = wanted_count;
  for (const auto& member : members.preferred) {
    waits |= member.starts_soon;
    if ((member.starts_soon || !member.proxy.is_null()) && --remaining == 0) break;
  }
  if (waits) selected.to_activate = {ids_of(members), wanted_count};
  return selected;
}

std::vector<std::string> order_members(const catalog::replica_group& group, const activity& activity,
                                       encoding requested, round_robin_counters& counters, prng& random) {
  return ids_of(ordered_members_of(group, activity, requested, &counters, random));
}

}  // namespace muster::locator
