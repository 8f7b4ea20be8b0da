#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/grid/catalog/replica_group.hpp"

namespace muster::grid::locator {

/// Whether an inactive object adapter can become active, so that a locate request for it can be answered.
enum class startability : std::uint8_t {
  startable,  ///< its server starts on demand
  starting,   ///< its server is being activated
  awaited,    ///< its node is expected to connect and report its servers soon
  /// The adapter is tried only if no other is active. Either its server is stopping, is withdrawn, is slow to start or
  /// has just failed to start, or its node misses pings or has not reported the server.
  last_resort,
  /// It cannot become active: its node is down, or its server is disabled, or the server does not start on demand, or
  /// the server already runs without this adapter.
  none,
};

/// Whether a locate request should wait for a replica group's member in this state, even though other members are
/// active.
[[nodiscard]] constexpr bool starts_soon(startability value) noexcept {
  return value == startability::startable || value == startability::starting || value == startability::awaited;
}

enum class node_presence : std::uint8_t {
  awaited,     ///< the node is expected to connect and report its servers soon
  responsive,  ///< the node has reported its servers, and answers pings
  silent,      ///< the node has missed several pings, but still has its session with this replica
};

struct node_activity final : catalog::counted<node_activity> {
  node_activity(std::string in_name, node_presence in_presence, const std::array<float, 3>& in_load)
      : name{std::move(in_name)}, presence{in_presence}, load{in_load} {}

  [[nodiscard]] std::string_view id() const noexcept { return name; }

  std::string name;
  node_presence presence;
  std::array<float, 3> load;  ///< averages over 1, 5 and 15 minutes; negative if the node cannot measure them
};

struct server_activity final : catalog::counted<server_activity> {
  server_activity(std::string in_name, bool in_is_enabled, locator::startability in_startability, float in_load_factor)
      : name{std::move(in_name)},
        is_enabled{in_is_enabled},
        startability{in_startability},
        load_factor{in_load_factor} {}

  [[nodiscard]] std::string_view id() const noexcept { return name; }

  std::string name;
  bool is_enabled;
  locator::startability startability;
  float load_factor;  ///< the server's load is its node's load times this factor
};

/// What the node daemons have reported about themselves and their servers, as far as locate requests and queries need
/// it. Copies are cheap and share their structure.
struct activity {
  /// The active adapters of enabled servers, with their direct proxies.
  catalog::adapter_map adapters;
  catalog::persistent_map<catalog::by_id<server_activity>> servers;
  catalog::persistent_map<catalog::by_id<node_activity>> nodes;
  std::size_t disabled_servers{0};
  catalog::adapter_map failing_adapters;  ///< the subset of `adapters` whose servers fail their checks or are withdrawn

  [[nodiscard]] bool is_failing(std::string_view adapter) const noexcept {
    return !failing_adapters.empty() && failing_adapters.find(adapter) != nullptr;
  }

  [[nodiscard]] startability startability_of(const catalog::descriptor::adapter_entry& adapter) const noexcept;

  /// The load of the adapter's node, multiplied by the server's load factor. `sample` is an index into
  /// `node_activity::load`. Returns infinity unless the node is responsive and has reported the server. Returns
  /// `assumed_load` if the node cannot measure its load.
  [[nodiscard]] float load_of(const catalog::descriptor::adapter_entry& adapter, std::size_t sample) const noexcept;
};

/// The load that Ice 3.7 assumes if the real load is unknown.
inline constexpr float assumed_load = 1.0F;

/// The adapters that could answer a locate request, of which some are not active yet.
struct activation_candidates {
  std::vector<std::string> adapters{};  ///< in the order of the load-balancing policy
  std::size_t wanted_count{1};          ///< how many adapters the answer should contain

  /// Returns the first `wanted_count` adapters, which form the answer if they all become active.
  [[nodiscard]] std::vector<std::string> chosen() const {
    return {adapters.begin(), adapters.begin() + static_cast<std::ptrdiff_t>(std::min(wanted_count, adapters.size()))};
  }
};

}  // namespace muster::grid::locator
