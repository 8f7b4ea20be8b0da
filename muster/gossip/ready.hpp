#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/gossip/identity.hpp"
#include "muster/gossip/messages.hpp"

namespace muster::gossip {

/// One message, to be sent to every member in `to`. Encode it once. Send each member its messages in order.
struct outgoing {
  std::vector<origin_id> to;
  gossip::message message;
};

/// This node has added or removed a registration: one of its own, or its copy of another node's.
struct change {
  shared_text key;
  origin_id origin;
  gossip::entry entry;
  bool vanished{false};

  friend bool operator==(const change&, const change&) = default;
};

/// Why this node needs a new incarnation.
enum class forgotten_reason : std::uint8_t {
  forgotten,   ///< a member has removed this node from the cluster, and refuses its current incarnation
  superseded,  ///< a member knows a later incarnation under this node's name
  impostor,    ///< a member knows changes that are attributed to this incarnation, but this node never made them
};

[[nodiscard]] std::string_view to_string(forgotten_reason value) noexcept;

/// This node's incarnation cannot be used any more. Call `replicator::reincarnate` with any incarnation that is greater
/// than `above`.
struct forgotten_self {
  forgotten_reason reason{};
  origin_id reporter;
  incarnation above;
};

/// The kinds of `event`. An *origin* is one incarnation of a node, and owns the registrations that it makes.
enum class event_kind : std::uint8_t {
  forgotten_self,       ///< this node needs a new incarnation; see `ready::forgotten_self`
  origin_superseded,    ///< a node has a new incarnation, so the old one's registrations were dropped
  origin_forgotten,     ///< a member was removed from the cluster, and its registrations were dropped
  forgotten_came_back,  ///< a removed incarnation reappeared and was refused
  over_bound,           ///< a node's registrations exceed a limit in `options`; the excess is not stored
  within_bounds_again,  ///< this node again holds all registrations of a peer, after `over_bound` or `diverged`
  diverged,             ///< the copy of a peer's registrations has a wrong count or checksum; it is fetched again
  malformed,            ///< a member sent an invalid message, which was dropped
  transfer_failed,      ///< fetching a peer's registrations in chunks stalled; anti-entropy starts it again
};

[[nodiscard]] std::string_view to_string(event_kind value) noexcept;

/// An event for the operator's log. Most kinds are reported at most once a minute for each node.
struct event {
  event_kind kind{};
  origin_id origin;     ///< the node incarnation that the event is about, if any
  std::string message;  ///< a description that can be understood without the other fields
};

/// The effects that the caller of `replicator::poll_ready` must carry out. The caller may handle the fields in any
/// order. If this node's subscribers should see the changes before peers do, handle `changes` before `messages`.
struct ready {
  /// The changes since the last `poll_ready`. An addition and a removal of the same registration cancel out.
  std::vector<change> changes;
  std::vector<outgoing> messages;
  std::optional<gossip::forgotten_self> forgotten_self;
  std::vector<event> events;

  [[nodiscard]] bool empty() const noexcept {
    return changes.empty() && messages.empty() && !forgotten_self && events.empty();
  }
};

}  // namespace muster::gossip
