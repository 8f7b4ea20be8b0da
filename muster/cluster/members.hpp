#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/actor_address.hpp"
#include "muster/base/bytes.hpp"
#include "muster/membership/status.hpp"

namespace muster::cluster {

/// What happened to a member: `up`, `unreachable`, `reachable`, `left` or `removed`.
using member_event_kind = membership::event_kind;

/// A member of the cluster, as this node sees it.
struct member {
  actor_node node;
  std::string address;
  bytes meta;  ///< the member's `options::meta`
  bool is_reachable{true};
  std::vector<std::string> roles{};  ///< the member's `options::roles`
  /// The member answers other members, but not this node. Messages to its actors are refused as if it were unreachable.
  bool has_broken_link{false};

  /// Whether the member has this role. Always true if `role` is empty.
  [[nodiscard]] bool has_role(std::string_view role) const noexcept;

  friend bool operator==(const member&, const member&) = default;
};

/// A node is `joining`, `joined`, `leaving` or `ended`. An ended node has left the cluster or was forced to leave.
using phase = membership::phase;

/// Whether a node's listings are complete, and so whether an empty listing proves that no actor is registered.
enum class view_state : std::uint8_t {
  gathering,  ///< the node does not have the registrations of all reachable members yet
  complete,
  cut_off,  ///< the node has ended, or has no majority
};

/// A snapshot of all members, sorted by name. It includes this node, unless this node is a guest. Immutable and shared.
struct member_snapshot {
  actor_node self;
  cluster::phase phase{cluster::phase::joining};
  std::string why_ended;  ///< why the node was forced to leave; otherwise empty
  /// Whether this node may do work that only one side of a partition may do. False once the node has ended. With the
  /// option `keep_majority`, it is also false while the node has had no recent contact with a majority. While it is
  /// false, the receptionist's listings on this node offer no actors (`refs` is empty).
  bool serves{true};
  std::vector<member> members;
  bool will_rejoin{false};  ///< the node was forced to leave, and will rejoin automatically (`options::rejoin`)
  view_state view{view_state::complete};
  std::string gateway{};  ///< on a guest, the name of the member through which it is connected
  /// On a guest, why it has no gateway. Set while all seeds reject the guest or do not answer.
  std::string why_no_gateway{};

  [[nodiscard]] const member* find(const actor_node& node) const noexcept;
  [[nodiscard]] std::set<actor_node> reachable_nodes() const;
};

struct member_event {
  member_event_kind kind{};
  actor_node node;
  std::string address;

  friend bool operator==(const member_event&, const member_event&) = default;
};

/// The message that `node::subscribe` sends to a subscriber. The first one has the current snapshot and no events.
/// Another message follows each change.
struct member_news {
  static constexpr std::string_view message_name = "muster.cluster.member_news";
  static constexpr bool skips_dead_letter = true;             ///< no dead letter if the subscriber has just stopped
  static constexpr bool dies_with_actor = skips_dead_letter;  ///< another name for `skips_dead_letter`

  std::shared_ptr<const member_snapshot> now;  ///< the snapshot after `events`
  std::vector<member_event> events;  ///< the events since the previous message; empty if only the snapshot has changed
};

}  // namespace muster::cluster
