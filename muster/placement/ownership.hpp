#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "muster/cluster/members.hpp"
#include "muster/placement/routes.hpp"
#include "muster/placement/status.hpp"

namespace muster::placement {

/// Agrees with the other nodes on which node runs each slot of one region. A *region* manages one singleton or one kind
/// of entities, and a *slot* is a group of its actors that move between nodes together. This class does no I/O, and
/// only `region_actor` uses it. docs/internals/protocols/placement.md has the rules. On this node, a slot goes through
/// these states:
///
///     free -> claiming -> open -> closing -> stopping -> free
///
/// If some actors of a stopping slot take longer, the node *keeps* only their keys, and *yields* the slot. A node that
/// leaves opens a closing slot again if its peers need the actors.
///
/// The *peers* are the other members of the cluster, except the *silenced* ones: unreachable members that are assumed
/// to have stopped their actors (`cluster::lease_update::silenced`). A *host* is a node that takes a share of the
/// slots. Each node sends its claims to its peers in a `status`, and a peer *confirms* a status by echoing the version
/// number. Invariant: a slot opens only when every peer has confirmed this node's claim and does not claim the slot
/// itself, except for keys that it keeps.
class ownership {
 public:
  /// Whether this node wants to be a host.
  enum class offer : std::uint8_t {
    none,
    if_alone,  ///< becomes a host only if no peer is a host or has actors, and then remains a host
    always,
  };

  /// What the majority of the hosts (host_majority.hpp) allows this node to do.
  enum class permit : std::uint8_t {
    none,
    keep,  ///< be a host and keep its open slots, but open no others, because a lost host may still own them
    open,
  };

  /// A node with more actors than this closes its slots in *batches* of about that many actors, one after the other.
  static constexpr std::size_t batch_actors = 16'384;

  /// `kind` says whether the region manages a singleton or entities.
  explicit ownership(layout kind) noexcept : kind_{kind} {}

  /// To be *admitted* (allowed to be a host) for the first time, this node must see this many members, itself included.
  void set_members_min(std::size_t count) noexcept { members_min_ = count; }
  /// Sets another minimum number of members that this node must see before it may become a host. Unlike
  /// `set_members_min`, this minimum applies only while no peer is a host yet.
  void set_first_host_members_min(std::size_t count) noexcept { first_host_members_min_ = count; }
  /// Withdraws this node's permission to host, so that it must be admitted anew. The minimum from
  /// `set_first_host_members_min` then applies again. Call it when other nodes may have formed a second cluster
  /// unnoticed.
  void suspect_second_cluster() noexcept { waives_first_host_min_ = is_admitted_ = false; }
  /// Updates the peers from the member list. `possible_owners` are the nodes that may be running actors (see
  /// `arbitration::possible_owners`). They count as peers even if they are silenced or are not members.
  void handle_members(const cluster::member_snapshot& snapshot, const std::set<actor_node>& silenced,
                      const std::set<actor_node>& possible_owners = {});
  /// Call it when this node's lease, its right to run actors, ends or is replaced. The node loses all its slots.
  void handle_lease(bool has_new_lease);
  void set_offer(offer wanted) noexcept { offer_ = wanted; }
  void set_permit(permit given) noexcept { permit_ = given; }
  /// Sets the ballot that this node's statuses carry.
  void set_ballot(std::optional<host_ballot> ballot) noexcept { ballot_ = std::move(ballot); }
  /// Sets whether this leaving node keeps each slot's actors running until a peer has claimed the slot.
  void set_awaits_successor(bool awaits_successor) noexcept { awaits_successor_ = awaits_successor; }
  /// Sets whether this leaving node claims all unclaimed slots when no host is left.
  void set_stands_in(bool stands_in) noexcept { stands_in_ = stands_in; }
  void set_needs_actors(bool needs_actors) noexcept { needs_actors_ = needs_actors; }
  /// Sets the number of actors on this node, which determines the slots in a batch. With 0, all slots close at once.
  void set_actor_count(std::size_t count) noexcept { actor_count_ = count; }
  /// Lets the next batch of slots close, although actors of the last one may still be running.
  void allow_next_batch() noexcept { batch_.reset(); }
  void handle_status(const status& received);
  /// True if `received` repeats what this node knows, and needs no answer.
  [[nodiscard]] bool is_repetition(const status& received) const;
  /// Records that the member `node` does not use this singleton or kind of entities, and therefore claims no slots.
  void handle_absent(const actor_node& node);
  /// Call it when all actors of these stopping slots have ended. The slots become free.
  void handle_stopped(const slot_set& slots) noexcept { stopping_ &= ~slots; }
  /// Records the keys whose actors are still finishing their work here; all other actors of their slots have stopped.
  /// Call it only if `may_change_pinned` is true.
  void handle_pinned(pinned_keys keys);
  /// Makes the next `poll_effects` send this node's `status` to the peers that have not confirmed it.
  void handle_retry();
  /// Makes the next `poll_effects` send this node's `status` to the candidates for the agreed hosts.
  void handle_heartbeat();
  /// Increments the status version and returns it. A peer that confirms this version has received all earlier messages
  /// from this node.
  [[nodiscard]] std::uint64_t renew_status();

  /// Carry out these effects in the order of the fields. The statuses come last, because they promise the peers that
  /// this node already routes its messages as `current` says.
  struct effects {
    routes current;
    slot_set stopping;  ///< stop the actors of these slots, then call `handle_stopped`
    std::vector<std::pair<actor_node, status>> statuses;
  };
  [[nodiscard]] effects poll_effects();

  [[nodiscard]] bool is_confirmed_by_reachable(std::uint64_t version) const;
  /// True if all reachable peers have confirmed this node's status.
  [[nodiscard]] bool is_confirmed() const { return is_confirmed_by_reachable(version_); }
  /// True if all reachable peers have confirmed the list of pinned keys (those whose actors are still finishing here).
  /// The list may then change again, because all messages that the peers routed by an earlier list have arrived.
  [[nodiscard]] bool may_change_pinned() const { return is_confirmed_by_reachable(pinned_version_); }
  [[nodiscard]] bool has_lingering_actors() const noexcept { return stopping_.any() || !pinned_.empty(); }
  [[nodiscard]] bool has_local_slots() const noexcept { return (open_ | closing_).any(); }
  [[nodiscard]] bool has_claiming_peers() const;
  /// True if a reachable peer is leaving and has unfinished work that may still send to this singleton or these
  /// entities.
  [[nodiscard]] bool is_needed_by_peers() const;
  /// The names of the members whose answer this node needs before it can become a host or open a slot.
  [[nodiscard]] std::vector<std::string> awaited_peers() const;
  /// True if this node has ever been allowed to become a host.
  [[nodiscard]] bool was_admitted() const noexcept { return was_admitted_; }
  [[nodiscard]] bool is_admitted() const noexcept { return is_admitted_; }
  [[nodiscard]] std::set<actor_node> hosts() const;
  [[nodiscard]] bool has_claims() const noexcept { return announced_.claimed.any(); }
  [[nodiscard]] bool has_other_hosts() const noexcept { return !other_hosts_.empty(); }

 private:
  struct peer {
    bool is_reachable{true};
    bool is_absent{false};       ///< the peer does not use this singleton or kind of entities
    bool needs_status{true};     ///< the next `poll_effects` sends it a status
    std::uint64_t version{0};    ///< the version of `announced`; 0 before the peer's first status
    std::uint64_t confirmed{0};  ///< the latest version of this node's status that the peer has confirmed
    announcement announced{};
    slot_set pinned_slots{};  ///< the slots in which some actors are still finishing their work on the peer
    /// The slots that the peer had already released, except for some unfinished actors, when this node first heard from
    /// it. They are tracked because this node may already have sent those actors' messages to the slots' next owner.
    slot_set early_slots{};

    [[nodiscard]] slot_set contested() const noexcept { return announced.claimed & ~announced.yielded; }
    [[nodiscard]] bool has_confirmed(std::uint64_t own_version) const noexcept {
      return is_absent || confirmed >= own_version;
    }
  };

  [[nodiscard]] bool is_confirmed_by_all(std::uint64_t version) const;
  [[nodiscard]] bool are_all_reachable() const;
  [[nodiscard]] bool has_enough_members() const noexcept;
  [[nodiscard]] bool is_host() const;
  [[nodiscard]] pinned_keys pinned_for_routing(const peer& holder) const;
  [[nodiscard]] slot_set abandoned_slots() const;
  /// The part of `slots` that may close now.
  [[nodiscard]] slot_set next_batch(slot_set slots) const;
  void try_admit();
  void update_share();
  void claim_slots(const slot_set& desired, const slot_set& contested);
  void close_slots(const slot_set& desired, const slot_set& contested);
  void advance_slots();
  void announce();

  const layout kind_;
  std::size_t members_min_{0};
  std::size_t first_host_members_min_{0};
  bool was_admitted_{false};  // this node has been allowed to host before, so `members_min_` no longer applies
  // True if `first_host_members_min_` no longer applies. It is set when this node is allowed to host, and cleared by
  // `suspect_second_cluster`.
  bool waives_first_host_min_{false};
  actor_node self_;
  // The nodes that must confirm this node's claims: the other members, except those assumed to have stopped their
  // actors, and the `possible_owners` of `handle_members`.
  std::map<actor_node, peer> peers_;
  std::uint64_t members_hash_{0};
  bool has_lease_{false};
  offer offer_{offer::none};
  permit permit_{permit::open};
  std::optional<host_ballot> ballot_;
  bool awaits_successor_{false};
  bool stands_in_{false};
  bool needs_actors_{false};
  bool is_admitted_{false};  // this node may be a host; see `try_admit` for the conditions

  std::vector<actor_node> other_hosts_;
  slot_set share_;  // the slots that `share_of` assigns to this node, assuming that it is a host

  slot_set claiming_;
  slot_set open_;
  slot_set closing_;
  slot_set stopping_;
  slot_set batch_;  // the slots that closed last
  std::size_t actor_count_{0};
  pinned_keys pinned_;
  slot_set pinned_slots_;
  // The slots of `pinned_slots_` that another node may take, because all reachable peers know which actors remain here.
  slot_set yielded_;
  std::uint64_t claim_version_{0};   // the version of the status that announced the latest addition to `claiming_`
  std::uint64_t close_version_{0};   // the version of the status that announced the latest addition to `closing_`
  std::uint64_t pinned_version_{0};  // the version of the status that announced the latest change to `pinned_`

  announcement announced_;
  std::uint64_t version_{1};  // the version of this node's status
};

}  // namespace muster::placement
