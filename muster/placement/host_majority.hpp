#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "muster/cluster/lease_holder.hpp"
#include "muster/placement/status.hpp"

namespace muster::placement {

/// Decides whether this node is on the side of a partition that may run one singleton or one kind of entities: the side
/// with a majority of the last agreed hosts. docs/internals/protocols/placement.md has the rules, and shows why they
/// are safe. This class does no I/O, and only `region_actor` uses it. Its messages are a part of each `status`.
///
/// A host is *lost* while this node cannot exchange statuses with it, and *gone* once it has provably stopped. A lost
/// host counts against this node, however long it is lost, until the other hosts agree on a set without it. A node that
/// hosts nothing has no vote. It only remembers the agreed hosts, and tells them to new nodes.
///
/// The rule is *suspended* if this node or any host does not apply it. This node then needs no majority.
class host_majority {
 public:
  explicit host_majority(bool allows_split_brain) noexcept : allows_split_brain_{allows_split_brain} {}

  void handle_lease_update(const cluster::lease_update& update, instant now);
  void handle_status(const status& received, instant now);
  /// Makes this node a candidate for the agreed hosts. Call it once all peers have answered, so that this node knows
  /// the agreed hosts if there are any. The node remains a candidate for as long as it has the cluster node's lease.
  void handle_admitted() noexcept;
  /// Applies the inputs and the passing of time. Call it before the functions below.
  void advance(instant now);

  /// This node's part of the agreement; nullopt if this node does not apply the rule.
  [[nodiscard]] std::optional<host_ballot> ballot() const;
  /// Sets the times in a status for the peer `to`, which makes the status a vote for that peer.
  void stamp(status& outgoing, const actor_node& to, instant now) const;
  /// Returns true if it is time to send the other candidates a status, which renews this node's vote for them.
  [[nodiscard]] bool take_heartbeat(instant now) noexcept;

  [[nodiscard]] bool is_candidate() const noexcept { return own_.is_candidate; }
  /// Until when this node may run actors.
  [[nodiscard]] instant lease_expiry() const noexcept { return lease_expiry_; }
  /// True if a lost host may still be running actors, so that this node must not take over any.
  [[nodiscard]] bool has_lost_hosts() const { return !lost_names().empty(); }
  /// True for a moment after a change of the hosts, while a candidate is about to become one. An actor that started now
  /// might have to move to that candidate at once.
  [[nodiscard]] bool awaits_new_hosts(instant now) const;
  /// The lost nodes that the agreed hosts do without. Such a node has no lease, even if it is a reachable member.
  [[nodiscard]] std::set<actor_node> excluded() const;
  /// If this node's side has no majority, says why and what an operator can do. Otherwise returns an empty string.
  [[nodiscard]] std::string outage(std::string_view region_name, instant now) const;

 private:
  struct peer {
    instant lost_at{instant_never};
    instant gone_at{instant_never};       ///< when the proof that it has stopped takes effect
    instant sent_at{instant::min()};      ///< of its last status, by its own clock
    instant answered_at{instant::min()};  ///< when this node sent the last status that the peer has echoed
    instant vote_at{instant::min()};      ///< like `answered_at`, but only of the echoes that were votes
    bool is_member{false};
    bool allows_split_brain{false};  ///< it is a host that does not apply the rule
    host_ballot ballot{};
  };

  [[nodiscard]] const host_set& agreed() const noexcept { return own_.sets.front(); }
  [[nodiscard]] duration lease_time() const noexcept { return own_.lease_time; }
  [[nodiscard]] bool applies_rule() const noexcept { return lease_time() != duration{0}; }
  /// True if the node is in the agreed set, or in one of this node's proposals.
  [[nodiscard]] bool is_listed(const actor_node& node) const;
  [[nodiscard]] bool is_voter(const actor_node& node) const { return is_listed(node) && !own_.gone.contains(node); }
  [[nodiscard]] std::vector<std::string> lost_names() const;
  /// Until when this node has a majority in the agreed set and in each of its proposals, if each peer's vote lasts
  /// until `vote_end`.
  [[nodiscard]] instant majority_until(const std::function<instant(const peer&)>& vote_end) const;
  void handle_exit(peer& other, instant now) const;
  void adopt(host_set newer, instant now);
  /// The hosts to agree on next. Empty while this node may not propose any.
  [[nodiscard]] std::set<actor_node> wanted_hosts(instant now) const;
  void propose(instant now);
  /// The latest known incarnation of the process that was `host`.
  [[nodiscard]] const actor_node& rejoined_as(const actor_node& host) const;
  const actor_node& rejoined_as(actor_node&&) const = delete;  // the result may refer to the argument
  /// Adds the hosts that this node knows only from a set, and forgets the nodes that no longer matter.
  void review_peers(instant now);

  bool allows_split_brain_;
  actor_node self_;
  host_ballot own_;
  std::map<actor_node, peer> peers_;    // after `review_peers`, it includes all voters other than this node
  instant changed_at_{instant::min()};  // when the agreed set last changed, or a voter was found to be gone
  instant next_heartbeat_{instant::min()};
  instant lease_expiry_{instant::min()};
};

}  // namespace muster::placement
