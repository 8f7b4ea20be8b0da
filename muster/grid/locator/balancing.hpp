#pragma once

#include <boost/container/small_vector.hpp>

#include "muster/base/prng.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/locator/activity.hpp"
#include "muster/grid/locator/ice_encoding.hpp"
#include "muster/grid/locator/round_robin_counters.hpp"

namespace muster::locator {

/// Whether the server of `proxy` supports requests in this encoding.
[[nodiscard]] inline bool supports_encoding(const catalog::proxy_view& proxy, encoding requested) noexcept {
  return proxy.encoding.major == 1 && proxy.encoding.minor >= static_cast<std::uint8_t>(requested);
}

/// The members (object adapters) of a deployed replica group that were selected for one locate request.
struct selection {
  /// The active members that form the answer. Their number is at most the group's `n-replicas`.
  boost::container::small_vector<catalog::proxy_view, 8> proxies;
  /// The inactive members that start on demand and that the load-balancing policy puts among the first `n-replicas`. If
  /// `proxies` is empty, this lists all members that may become active.
  activation_candidates to_activate;
};

/// Orders the members that are active or may become active by the group's load-balancing policy, and selects the first
/// active ones. Members whose node has missed several pings, or whose server has just failed to start, are a last
/// resort. If `counters` is null, round robin begins at a random member.
[[nodiscard]] selection select_members(const catalog::replica_group& group, const activity& activity,
                                       encoding requested, round_robin_counters* counters, prng& random);

}  // namespace muster::locator
