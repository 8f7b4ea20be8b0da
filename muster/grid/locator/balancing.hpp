#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <boost/container/small_vector.hpp>

#include "muster/base/prng.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/locator/activity.hpp"
#include "muster/grid/locator/ice_encoding.hpp"
#include "muster/grid/locator/round_robin_counters.hpp"

namespace muster::grid::locator {

/// Whether the server of `proxy` supports requests in this encoding.
[[nodiscard]] inline bool supports_encoding(const catalog::proxy_view& proxy, encoding requested) noexcept {
  return proxy.encoding.major == 1 && proxy.encoding.minor >= static_cast<std::uint8_t>(requested);
}

/// The members (object adapters) of a deployed replica group that were selected for one locate request.
struct selection {
  /// The active members that form the answer. Their number is at most the group's `n-replicas`.
  boost::container::small_vector<catalog::proxy_view, 8> proxies;
  /// The candidates for the answer, active or not. Empty unless the request should wait for an inactive member.
  activation_candidates to_activate;
  std::size_t examined_count{0};  ///< how many members were examined for this selection
};

/// An order of a replica group's members that overrides its load-balancing policy. It comes from a user's filter, or
/// repeats what the policy chose earlier for the same request.
struct member_preference {
  std::vector<std::string> first{};  ///< adapter ids
  bool excludes_others{false};
};

/// Moves the preferred members to the front of `members`, and removes the others if `excludes_others` is set. Each
/// element must have a function `id()`.
template <typename Members>
void apply_preference(Members& members, const member_preference& preference) {
  if (preference.first.empty() && !preference.excludes_others) return;
  std::unordered_map<std::string_view, std::size_t> ranks;
  for (const auto& id : preference.first) ranks.emplace(id, ranks.size());
  const auto rank_of = [&](const auto& member) {
    const auto found = ranks.find(member.id());
    return found != ranks.end() ? found->second : ranks.size();
  };
  std::ranges::stable_sort(members, {}, rank_of);
  if (preference.excludes_others) members.erase(std::ranges::find(members, ranks.size(), rank_of), members.end());
}

/// Selects the members for one locate request. Applies the group's load-balancing policy to the members that are active
/// or may become active, and takes the first active ones. Members that are failing (`activity::is_failing`), whose node
/// has missed several pings, or that have `startability::last_resort`, are used only if no other is active. If
/// `counters` is null or full, round robin begins at a random member.
///
/// It stops at the members that it selects. It examines all members only for the adaptive policy, for a `preference`,
/// for round robin without a counter, or if the request may have to wait.
[[nodiscard]] selection select_members(const catalog::replica_group& group, const activity& activity,
                                       encoding requested, round_robin_counters* counters, prng& random,
                                       const member_preference& preference);

/// The ids of all members that `select_members` would consider, in the order of the policy.
[[nodiscard]] std::vector<std::string> order_members(const catalog::replica_group& group, const activity& activity,
                                                     encoding requested, round_robin_counters& counters, prng& random);

}  // namespace muster::grid::locator
