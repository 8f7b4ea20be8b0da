#pragma once

#include <set>
#include <string>
#include <string_view>

#include "muster/actor/remote_ref.hpp"
#include "muster/message/codec.hpp"
#include "muster/placement/slots.hpp"

/// The messages between a guest and its proxy for a singleton or a kind of entities
/// (docs/internals/protocols/guests.md).
namespace muster::placement {

/// Attaches a guest to a proxy, or detaches it.
struct proxy_request {
  static constexpr std::string_view message_name = "muster.proxy.request";
  static constexpr bool skips_dead_letter = true;

  actor_node from;
  bool detaches{false};  ///< the guest has sent its last message through this proxy

  friend bool operator==(const proxy_request&, const proxy_request&) = default;
};

/// The state that a proxy reports to a guest when the guest attaches, and whenever that state changes.
struct proxy_status {
  static constexpr std::string_view message_name = "muster.proxy.status";
  static constexpr bool skips_dead_letter = true;

  actor_node from{};
  /// Confirms the guest's request to detach: its messages have reached the hosts, unless they were lost (see `lossy`).
  bool is_detached{false};
  std::set<actor_node> hosts{};
  std::set<actor_node> reachable{};
  std::set<actor_node> dead{};
  slot_set lossy{};      ///< slots for which the proxy has lost a tell, from any sender, since the guest attached
  std::string outage{};  ///< why the proxy reaches no majority of the hosts; empty if it does

  friend bool operator==(const proxy_status&, const proxy_status&) = default;
};

}  // namespace muster::placement

/// A request to detach must not overtake any of the guest's messages, not even a large one.
template <>
inline constexpr bool muster::actor_kernel::is_barrier_message<muster::placement::proxy_request> = true;

template <>
struct muster::codec<muster::placement::proxy_request> {
  static void write(const placement::proxy_request& value, message::writer& into);
  static placement::proxy_request read(message::reader& from);
};

template <>
struct muster::codec<muster::placement::proxy_status> {
  static void write(const placement::proxy_status& value, message::writer& into);
  static placement::proxy_status read(message::reader& from);
};
