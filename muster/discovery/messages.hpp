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

/// The messages between a program's *discovery actor* and a replica's *cluster bridge*
/// (docs/internals/protocols/agents.md). Any message may be lost. So a discovery actor repeats its `agent_state`, from
/// which the cluster bridge sees what to request or resend.
namespace muster::discovery {

/// The size limit for all instances that one program offers. It exists because the program's offers and subscriptions
/// must fit into one message together.
inline constexpr std::size_t offered_bytes_max = std::size_t{512} << 10U;
inline constexpr std::size_t followed_max = 1024;

/// Asks the discovery actor to resend its offers, because the cluster bridge lacks their current version.
struct offers_wanted {
  static constexpr std::string_view message_name = "muster.discovery.offers_wanted";
  static constexpr bool skips_dead_letter = true;
  any_ref gateway;
};

/// A part of the list of a service's passing instances. A long list is sent in several parts, in order.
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
  std::optional<std::vector<service_instance>> offers{};  ///< omitted if this `offers_version` was already sent
  /// The services that the discovery actor follows through this cluster bridge. Maps each lower-case name to the index
  /// of the discovery actor's latest listing, or to 0.
  std::map<std::string, std::uint64_t> followed{};
  /// The followed services that the replica should start on demand if they are not running.
  std::vector<std::string> awaited{};
};

/// The receptionist key under which each replica in a cluster registers its cluster bridge, once the replica is ready
/// to answer.
[[nodiscard]] inline service_key<agent_state> gateway_key() { return service_key<agent_state>{"muster.gateway"}; }

}  // namespace muster::discovery
