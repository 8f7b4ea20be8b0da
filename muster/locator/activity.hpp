#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/catalog/replica_group.hpp"

namespace muster::locator {

/// Whether an adapter that is not registered now can become active for a locate request.
enum class startability : std::uint8_t {
  startable,    ///< its server starts on demand
  starting,     ///< its server is being activated
  awaited,      ///< its node is expected to report soon
  last_resort,  ///< tried last: its server has just failed, or its node has not reported the server or misses pings
  none,         ///< its node is down, or its server is disabled, does not start on demand or runs without the adapter
};

enum class node_presence : std::uint8_t {
  awaited,     ///< its first report is expected soon
  responsive,  ///< it has reported, and answers pings
  silent,      ///< it has missed several pings, but still has its session
};

struct node_activity final : catalog::counted<node_activity> {
  node_activity(std::string in_name, node_presence in_presence, const std::array<float, 3>& in_load)
      : name{std::move(in_name)}, presence{in_presence}, load{in_load} {}

  [[nodiscard]] std::string_view id() const noexcept { return name; }

  std::string name;
  node_presence presence;
  std::array<float, 3> load;  ///< indexed by `load_sample`; negative if the node cannot measure it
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
  float load_factor;  ///< multiplies the load of its node
};

/// The part of the nodes' reports that locate requests and queries need. Copies are cheap and share their structure.
struct activity {
  /// The direct proxies of the registered adapters of enabled servers.
  catalog::adapter_map adapters;
  catalog::persistent_map<catalog::by_id<server_activity>> servers;
  catalog::persistent_map<catalog::by_id<node_activity>> nodes;
  std::size_t disabled_servers{0};

  [[nodiscard]] startability startability_of(const descriptor::adapter_entry& adapter) const noexcept;

  /// The load of the adapter's node, multiplied by the server's load factor. Infinite unless the node is responsive and
  /// has reported the server; `assumed_load` if it cannot measure its load. `sample` indexes `node_activity::load`.
  [[nodiscard]] float load_of(const descriptor::adapter_entry& adapter, std::size_t sample) const noexcept;
};

/// The load that Ice 3.7 assumes if the real load is unknown.
inline constexpr float assumed_load = 1.0F;

/// The adapters that could answer a locate request once they are active.
struct activation_candidates {
  std::vector<std::string> adapters{};  ///< the preferred one first
  std::size_t concurrency{1};           ///< how many of them to activate at the same time
};

}  // namespace muster::locator
