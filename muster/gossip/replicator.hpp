#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/base/result.hpp"
#include "muster/gossip/identity.hpp"
#include "muster/gossip/messages.hpp"
#include "muster/gossip/options.hpp"
#include "muster/gossip/ready.hpp"

namespace muster::gossip {

/// Totals since the start. An *origin* is one incarnation of a node. An *operation* adds or removes one registration.
struct counters {
  std::uint64_t messages_received{0};
  std::uint64_t messages_dropped{0};       ///< messages that were malformed or came from a non-member
  std::uint64_t origins_refused{0};        ///< message parts that were ignored because they concern a non-member
  std::uint64_t operations_applied{0};     ///< other nodes' additions and removals, not counting snapshots
  std::uint64_t full_copies_installed{0};  ///< snapshots of other nodes' registrations that were installed
  std::uint64_t gaps_seen{0};              ///< updates that were not applied because earlier ones were missing
  std::uint64_t comparisons_begun{0};      ///< how often this node sent its `root_hash` to a peer
  std::uint64_t comparisons_different{0};  ///< how often a peer's root hash differed from this node's
  /// Registrations that were not stored, because a limit in `options` was reached.
  std::uint64_t registrations_left_out{0};
};

/// Describes this node's copy of the registrations of one node incarnation.
struct origin_status {
  origin_id origin;
  gossip::version version;
  std::size_t registrations{0};
  /// False if registrations were left out because of a limit, if the count or checksum is wrong, or while a snapshot is
  /// being installed.
  bool complete{true};
};

/// Replicates the registrations of a cluster. Each node has one replicator. It does no I/O, and is not thread-safe.
///
/// It stores the registrations of all members, pushes local changes to peers, and repairs losses. Inputs are `add`,
/// `remove` and `handle_*`; `poll_ready` returns the effects as data. After any number of inputs, the calling code
/// (the *driver*) runs:
///
///     auto effects = gossip.poll_ready();
///     show(effects.changes); send(effects.messages); ...
///     wake_at(gossip.next_deadline());   // then handle_tick
///
/// The replicator trusts the `from` argument of `handle_message`. The transport must authenticate the sender, and the
/// driver must pass in only messages of cluster members. Members may relay each other's registrations unless
/// `options::taken_from` forbids it. Registrations are accepted only for the incarnation passed to `handle_member_up`.
///
/// Invariants:
/// - an origin's version never decreases, and its visible registrations are those of that version (except any that
///   exceed a limit in `options`; see `origin_status::complete`);
/// - an incarnation has no visible registrations if it is unknown, is still refused (see `forget`), or has a known
///   successor;
/// - a local change is visible here immediately, and is sent with the next `poll_ready`.
///
/// The first two invariants hold fully only while `has_slices` is false. While it is true, a large snapshot may be
/// partly installed, and some registrations of a dropped incarnation may still be visible.
class replicator {
 public:
  /// Creates a replicator. `self` is this node, with a higher incarnation than any earlier run. `random` must outlive
  /// the replicator. Fails with `invalid_argument` for bad options, an empty or too long name, or incarnation 0.
  [[nodiscard]] static result<std::unique_ptr<replicator>> make(const options& options, origin_id self, prng& random,
                                                                instant now);
  ~replicator();
  replicator(const replicator&) = delete;
  replicator& operator=(const replicator&) = delete;

  // --- this node's registrations ---

  /// Adds a local registration. Returns false if it already exists. Fails with `limit_exceeded` (naming the limit) or
  /// `invalid_argument` (empty key or path), and then changes nothing.
  [[nodiscard]] result<bool> add(const shared_text& key, const entry& entry);
  [[nodiscard]] result<bool> add(std::string_view key, const entry& entry) { return add(shared_text{key}, entry); }
  /// Removes a local registration. Returns false if it does not exist.
  bool remove(const shared_text& key, const entry& entry);
  bool remove(std::string_view key, const entry& entry) { return remove(shared_text{key}, entry); }
  /// Removes up to `count_max` of this node's own registrations, oldest first. Returns how many remain.
  std::size_t remove_oldest(std::size_t count_max);
  [[nodiscard]] std::size_t own_registration_count() const;
  /// Moves all local registrations to a new incarnation; the next `poll_ready` reports and sends the changes. Call it
  /// when the cluster no longer accepts the current incarnation. It also stops refusing the members that were passed to
  /// `forget`, because they may be alive: perhaps this node was the one that was partitioned from the rest. Fails with
  /// `invalid_argument` unless `next` exceeds both the current incarnation and every incarnation that a peer has
  /// rejected. (`poll_ready` reports the highest rejected one in `ready::forgotten_self`.) If there are more than
  /// `options::slice_registrations_max` registrations, the call moves only that many, and `do_slice` moves the rest.
  [[nodiscard]] result<void> reincarnate(incarnation next);

  // --- members, as reported by the driver ---

  /// Starts sending changes to the member. A higher incarnation replaces the known one immediately, and a lower one is
  /// ignored. While an incarnation is forgotten (see `forget`), it is refused: this node sends that member a
  /// `forgotten` message, which tells it to take a new incarnation.
  void handle_member_up(const origin_id& origin, instant now);
  /// Sends the member a greeting, which states the version of this node's registrations. The greeting is sent after all
  /// pending local changes. The member requests the changes that it lacks, and sends a greeting back.
  void greet(const origin_id& origin);
  /// Marks the member as unreachable. Until it is up again, this node only answers its messages and sends it nothing
  /// else. The member's registrations are kept.
  void handle_member_unreachable(const origin_id& origin);
  /// Drops a removed member's registrations, and refuses this and earlier incarnations for `forgotten_horizon`.
  void forget(const origin_id& origin, instant now);
  /// Drops the member and its registrations. Unlike after `forget`, the same incarnation may return.
  void drop_member(const origin_id& origin);

  // --- messages and time ---

  void handle_message(const origin_id& from, const message& content, instant now);
  void handle_tick(instant now);
  /// Sets how often this node compares its `root_hash` with a peer's. The value must pass `options::check`.
  void set_gossip_interval(duration interval, instant now);
  /// When to call `handle_tick` next.
  [[nodiscard]] instant next_deadline() const;
  [[nodiscard]] ready poll_ready();
  /// True while a large job, such as installing a snapshot, is unfinished. Call `do_slice` between other inputs to run
  /// the job's next step; see `options::slice_registrations_max`.
  [[nodiscard]] bool has_slices() const noexcept;
  void do_slice(instant now);
  /// True if `origin` is no longer in use, but `do_slice` has not removed all of its registrations yet.
  [[nodiscard]] bool is_dropping(const origin_id& origin) const;

  // --- reads, including changes that `poll_ready` has not reported yet ---

  [[nodiscard]] const origin_id& self() const noexcept;
  /// Visits the registrations under a key, in no particular order and in time linear in their number.
  void for_each_entry(std::string_view key, const std::function<void(const origin_id&, const entry&)>& visit) const;
  [[nodiscard]] std::size_t entry_count(std::string_view key) const;
  void for_each_key(const std::function<void(const shared_text& key, std::size_t entries)>& visit) const;
  [[nodiscard]] std::size_t key_count() const noexcept;
  [[nodiscard]] std::size_t registration_count() const noexcept;
  /// Visits the registrations that `node` has made, in the order in which this node stored them.
  void for_each_registration(const node_id& node,
                             const std::function<void(const shared_text&, const entry&)>& visit) const;
  /// Returns one `change` (an addition) for each visible registration.
  [[nodiscard]] std::vector<change> all_registrations() const;
  [[nodiscard]] std::optional<origin_status> status_of(const node_id& node) const;
  /// Visits the known node incarnations that have ever made a registration (their version is above 0).
  void for_each_origin(const std::function<void(const origin_status&)>& visit) const;
  /// A hash of the replicated state. It is equal on two nodes exactly when they have the same versions of the
  /// registrations of the same node incarnations (barring hash collisions).
  [[nodiscard]] std::uint64_t root_hash() const noexcept;
  [[nodiscard]] gossip::counters counters() const;

 private:
  class state;
  explicit replicator(std::unique_ptr<state> impl) noexcept;

  std::unique_ptr<state> state_;
};

}  // namespace muster::gossip
