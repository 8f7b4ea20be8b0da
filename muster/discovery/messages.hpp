#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>
#include "muster/base/service_instance.hpp"
#include "muster/message/sendable.hpp"
#include "muster/receptionist/service_key.hpp"

/// What a program's *agent* and a replica's *gateway* tell each other (docs/internals/protocols/services.md). Any of
/// these may be lost, so an agent repeats its `agent_state`, and a gateway repairs what differs from it.
namespace muster::discovery {

/// The limit for all offers of one program. With its subscriptions, they must fit into one message.
inline constexpr std::size_t offered_bytes_max = std::size_t{512} << 10U;
inline constexpr std::size_t followed_max = 1024;

/// The gateway lacks the offers of the agent's current version.
struct offers_wanted {
  static constexpr std::string_view message_name = "muster.discovery.offers_wanted";
  static constexpr bool skips_dead_letter = true;
  any_ref gateway;
};

/// Passing instances. A long listing comes in parts, in order.
struct listing_part {
  static constexpr std::string_view message_name = "muster.discovery.listing_part";
  static constexpr bool skips_dead_letter = true;
  any_ref gateway;
  std::string name;
  std::uint64_t index{0};
  std::uint64_t offset{0};
  std::uint64_t total{0};
  std::vector<service_instance> instances{};
};

struct agent_state {
  static constexpr std::string_view message_name = "muster.discovery.agent_state";
  static constexpr bool skips_dead_letter = true;
  actor_ref<std::variant<offers_wanted, listing_part>> agent;
  std::uint64_t offers_version{0};
  std::optional<std::vector<service_instance>> offers{};  ///< left out in a repetition
  /// The services that the agent wants from this gateway, in lower case, each with the index that it has, or 0.
  std::map<std::string, std::uint64_t> followed{};
  std::vector<std::string> awaited{};  ///< those of `followed` that the replica should start if they sleep
};

/// Each replica in a cluster registers its gateway under this key once it serves.
[[nodiscard]] inline service_key<agent_state> gateway_key() { return service_key<agent_state>{"muster.gateway"}; }

}  // namespace muster::discovery
