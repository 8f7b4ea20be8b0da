#include "muster/grid/locator/balancing.hpp"

#include <algorithm>
#include <limits>
#include <ranges>
#include <tuple>
#include <utility>

#include "muster/grid/catalog/hash.hpp"

namespace muster::grid::locator {
namespace {

using catalog::descriptor::load_balancing;
using member_ptr = const catalog::deployed_adapter*;

constexpr auto all_members = std::numeric_limits<std::size_t>::max();

struct candidate {
  member_ptr member{};
  catalog::proxy_view proxy{};  // null unless the adapter is active
  float load{0};
  std::uint64_t tie_breaker{0};  // random; decides between equal loads

  [[nodiscard]] std::string_view id() const noexcept { return member->id(); }
  [[nodiscard]] bool is_active() const noexcept { return !proxy.is_null(); }
};

using candidates = boost::container::small_vector<candidate, 8>;

struct usable_members {
  candidates preferred;  // each one is active or starts soon
  candidates last_resort;
  std::size_t examined_count{0};
};

struct member_search {
  const catalog::replica_group& group;
  const locator::activity& activity;
  encoding requested;
  // If this many active members are the first of the preferred ones, the search ends. No other can be in the answer.
  std::size_t sufficient_count{all_members};
};

// Collects the usable members in the order `member_at(0)`, `member_at(1)` and so on.
template <typename MemberAt>
usable_members collect(const member_search& search, const MemberAt& member_at) {
  const auto& activity = search.activity;
  usable_members members;
  bool are_all_active = true;
  while (members.examined_count < search.group.in_id_order.size()) {
    const member_ptr member = member_at(members.examined_count++);
    if (const auto* active = activity.adapters.find(member->id())) {
      const auto proxy = catalog::trusted_view(active->proxy());
      if (proxy.is_null() || !supports_encoding(proxy, search.requested)) continue;
      const auto* node = activity.nodes.find(member->entry.node);
      const bool is_silent = node != nullptr && node->presence == node_presence::silent;
      (is_silent || activity.is_failing(member->id()) ? members.last_resort : members.preferred)
          .push_back({member, proxy});
      if (are_all_active && members.preferred.size() == search.sufficient_count) break;
    } else if (const auto start = activity.startability_of(member->entry); start == startability::last_resort) {
      members.last_resort.push_back({member});
    } else if (starts_soon(start)) {
      members.preferred.push_back({member});
      are_all_active = false;
    }
  }
  return members;
}

// Collects the members in the order of `sorted`. It begins at the index `first`, and wraps around.
template <typename SortedMembers>
usable_members collect_from(const member_search& search, const SortedMembers& sorted, std::size_t first = 0) {
  return collect(
      search, [&](std::size_t i) { return sorted.begin()[static_cast<std::ptrdiff_t>((first + i) % sorted.size())]; });
}

// Returns the settings of a replica group. If adapters name the group but no application defines it yet, returns
// defaults with `n_replicas = 0`, so that a reply contains all members.
const catalog::descriptor::replica_group_entry& settings_of(const catalog::replica_group& group) {
  static const auto undeployed_settings = [] {
    catalog::descriptor::replica_group_entry settings;
    settings.n_replicas = 0;
    return settings;
  }();
  return group.is_deployed() ? group.deployment->entry : undeployed_settings;
}

std::size_t load_index_of(std::string_view minutes) noexcept {
  if (minutes == "15") return 2;
  return minutes == "5" ? 1 : 0;
}

std::uint32_t member_hash(std::string_view id) noexcept { return static_cast<std::uint32_t>(catalog::hash_bytes(id)); }

// Returns the index of the member that follows `last` in `group.in_id_order`, or the group's size for the first member.
// Round robin uses this instead of a request counter, which would skip or repeat members whenever some come or go.
std::size_t position_after(round_robin_turn last, const catalog::replica_group& group) {
  const auto hashes = group.in_id_order | std::views::transform([](member_ptr one) { return member_hash(one->id()); });
  if (last.position < hashes.size() && hashes[last.position] == last.member) return last.position + 1U;
  if (const auto moved = std::ranges::find(hashes, last.member); moved != hashes.end()) {
    return static_cast<std::size_t>(moved - hashes.begin()) + 1;
  }
  // An update has removed the last chosen member, so continue with its recorded successor. If that is gone too, start
  // again at the first member, as IceGrid does after a group was empty.
  const auto low_bits = [](std::uint32_t hash) { return static_cast<std::uint16_t>(hash); };
  return static_cast<std::size_t>(std::ranges::find(hashes, last.successor, low_bits) - hashes.begin());
}

// Collects the members that follow `last_turn`, and records the first of them as the new last turn.
usable_members take_turn(member_search search, std::atomic<round_robin_turn>& last_turn) {
  const auto& sorted = search.group.in_id_order;
  search.sufficient_count = std::max(search.sufficient_count, 2UZ);  // the turn also records the successor
  auto last = last_turn.load(std::memory_order_relaxed);
  while (true) {
    auto members = collect_from(search, sorted, position_after(last, search.group));
    const auto& list = members.preferred.empty() ? members.last_resort : members.preferred;
    if (list.empty()) return members;
    const round_robin_turn next{member_hash(list[0].id()),
                                static_cast<std::uint16_t>(sorted.find(list[0].member) - sorted.begin()),
                                static_cast<std::uint16_t>(member_hash(list[1 % list.size()].id()))};
    if (last_turn.compare_exchange_strong(last, next, std::memory_order_relaxed)) return members;
  }
}

usable_members collect_in_turn(member_search search, round_robin_counters* counters, prng& random) {
  auto* last_turn = counters != nullptr ? counters->last_turn_of(search.group.id()) : nullptr;
  if (last_turn != nullptr) return take_turn(search, *last_turn);
  search.sufficient_count = all_members;
  auto members = collect_from(search, search.group.in_id_order);
  for (auto* list : {&members.preferred, &members.last_resort}) {
    if (!list->empty()) std::ranges::rotate(*list, list->nth(random.below(list->size())));
  }
  return members;
}

// This is a Fisher-Yates shuffle that takes only as many steps as the search needs.
usable_members collect_at_random(const member_search& search, prng& random) {
  const auto& sorted = search.group.in_id_order;
  boost::container::small_vector<member_ptr, 32> order(sorted.begin(), sorted.end());
  return collect(search,
                 [&](std::size_t i) { return std::exchange(order[i + random.below(order.size() - i)], order[i]); });
}

usable_members collect_by_load(member_search search, prng& random) {
  search.sufficient_count = all_members;
  auto members = collect_from(search, search.group.in_id_order);
  const auto sample = load_index_of(settings_of(search.group).load_sample);
  for (auto* list : {&members.preferred, &members.last_resort}) {
    for (auto& one : *list) {
      one.load = search.activity.load_of(one.member->entry, sample);
      one.tie_breaker = random();
    }
    std::ranges::sort(*list, {}, [](const candidate& one) { return std::tuple{one.load, one.tie_breaker}; });
  }
  return members;
}

usable_members collect_by_policy(const member_search& search, round_robin_counters* counters, prng& random) {
  switch (settings_of(search.group).policy) {
    case load_balancing::random: return collect_at_random(search, random);
    case load_balancing::adaptive: return collect_by_load(search, random);
    case load_balancing::round_robin: return collect_in_turn(search, counters, random);
    case load_balancing::ordered: break;
  }
  return collect_from(search, search.group.in_priority_order);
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
  const bool has_preference = !preference.first.empty() || preference.excludes_others;
  auto members =
      collect_by_policy({group, activity, requested, has_preference ? all_members : wanted_count}, counters, random);
  selection selected;
  selected.examined_count = members.examined_count;
  for (auto* list : {&members.preferred, &members.last_resort}) {
    apply_preference(*list, preference);
    if (!selected.proxies.empty()) continue;
    for (const auto& member : *list) {
      if (member.is_active() && selected.proxies.size() < wanted_count) selected.proxies.push_back(member.proxy);
    }
  }

  const auto chosen = members.preferred | std::views::take(wanted_count);
  if (selected.proxies.empty() || !std::ranges::all_of(chosen, &candidate::is_active)) {
    selected.to_activate = {ids_of(members), wanted_count};
  }
  return selected;
}

std::vector<std::string> order_members(const catalog::replica_group& group, const activity& activity,
                                       encoding requested, round_robin_counters& counters, prng& random) {
  return ids_of(collect_by_policy({group, activity, requested}, &counters, random));
}

}  // namespace muster::grid::locator
