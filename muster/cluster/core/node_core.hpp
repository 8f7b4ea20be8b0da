#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/core/drain_period.hpp"
#include "muster/cluster/core/early_frames.hpp"
#include "muster/cluster/core/initial_sync.hpp"
#include "muster/cluster/core/late_senders.hpp"
#include "muster/cluster/core/peer_table.hpp"
#include "muster/cluster/core/ready.hpp"
#include "muster/cluster/core/remote_actors.hpp"
#include "muster/cluster/options.hpp"
#include "muster/cluster/wire/frame.hpp"
#include "muster/gossip/replicator.hpp"
#include "muster/membership/participant.hpp"

namespace muster::cluster {

/// Totals since the node started.
struct node_counters {
  std::uint64_t frames_received{0};
  std::uint64_t bytes_received{0};
  std::uint64_t frames_sent{0};
  std::uint64_t bytes_sent{0};
  std::uint64_t gossip_bytes_sent{0};  ///< the part of bytes_sent on the gossip channel
  std::uint64_t oversized{0};
  std::uint64_t malformed{0};
  std::uint64_t other_cluster{0};
  std::uint64_t impersonated{0};      ///< frames whose sender's name does not match its certificate
  std::uint64_t from_non_members{0};  ///< gossip and actor frames from non-members
  std::uint64_t rejoins{0};           ///< rejoins under a new incarnation
  remote_actors::message_counters actors;
};

/// A cluster node: membership, gossip and remote actors under one identity. It does no I/O and is not thread-safe. Its
/// owner, the *driver*, passes in inputs (`handle_*`, `add`, `remove`). After any number of inputs, the driver fetches
/// the effects and sets its timer:
///
///     auto effects = core.poll_ready(now());      // carry them out in the order of the fields
///     wake_at(core.next_deadline());              // then handle_tick
///
/// Invariants:
/// - every visible registration and watch belongs to an incarnation that is a member;
/// - when a node ends, each watch on one of its actors yields exactly one `terminated`;
/// - all input is bounded, checked and counted, and each kind of bad input is logged once per sender.
class node_core {
 public:
  /// Creates a core. `options.name` and `options.cluster` must be set. Peers reach this node at `address`.
  /// `wall_clock_ms` determines the incarnation. `random` must outlive the core. Fails with `invalid_argument` for bad
  /// options.
  [[nodiscard]] static result<std::unique_ptr<node_core>> make(options options, std::string address,
                                                               std::uint64_t wall_clock_ms, prng& random, instant now);
  node_core(const node_core&) = delete;
  node_core& operator=(const node_core&) = delete;
  ~node_core() = default;

  // --- from the transport ---

  void handle_frame(byte_view frame, std::string_view authenticated_name, instant now);
  void handle_connection_lost(std::string_view address, instant now);
  void handle_connection_refused(std::string_view address, instant now);
  void handle_connection_accepted(std::string_view address, instant now);
  /// Sets whether this node may start a new cluster. If it may not, it keeps contacting its seeds until one answers.
  void set_may_form_cluster(bool is_allowed);

  // --- from the driver ---

  /// Prepares a leave. The node rejects new registrations, and the driver withdraws the existing ones. The node sets
  /// `ready::is_drain_over` when the peers have confirmed the withdrawal and there has been no traffic for
  /// `options::drain_quiet`, or at the latest after `options::drain_timeout`. See `drain_period`. A node that is still
  /// joining also waits until `initial_sync::calls_seeds_until`, even beyond that timeout.
  ///
  /// The quiet time normally starts with this call, because peers may still send to actors that they have found. But a
  /// node without registrations, guests or remote path routers expects no messages, and waits only for its own to
  /// arrive. Its quiet time starts earlier, at the last actor message that it has sent.
  void handle_drain(instant now, bool has_guests = false);
  /// Starts listening for messages that still arrive after the drain has timed out (see `late_senders`). Call it when a
  /// shutdown has stopped the users' actors. If it returns true, wait for `options::drain_quiet` before leaving.
  [[nodiscard]] bool try_listen_for_late_senders(instant now) noexcept {
    return late_senders_ && late_senders_->try_begin_listening(options_.drain_quiet, now);
  }
  /// Leaves gracefully. The node notifies its peers, and `members()->phase` becomes `ended` within
  /// `membership::options::leave_timeout`.
  void handle_leave(instant now);
  /// Ends the node because the driver cannot continue. The node announces its leave once, and ends without waiting for
  /// its peers. `reason` becomes `members()->why_ended`.
  void handle_abort(std::string reason, instant now);
  void handle_tick(instant now);
  [[nodiscard]] ready poll_ready(instant now);
  /// When to call `handle_tick` next, or `instant_never` if only an input can change anything.
  [[nodiscard]] instant next_deadline() const;

  // --- this node's registrations (see gossip::replicator) ---

  [[nodiscard]] result<bool> add(const gossip::shared_text& key, const gossip::entry& entry) {
    if (!closed_reason_.empty()) return fail(errc::unavailable, "{}", closed_reason_);
    return gossip_->add(key, entry);
  }
  [[nodiscard]] result<bool> add(std::string_view key, const gossip::entry& entry) {
    return add(gossip::shared_text{key}, entry);
  }
  bool remove(const gossip::shared_text& key, const gossip::entry& entry) { return gossip_->remove(key, entry); }
  bool remove(std::string_view key, const gossip::entry& entry) { return gossip_->remove(key, entry); }
  /// Removes up to `count_max` registrations, oldest first. Returns how many remain.
  std::size_t remove_oldest(std::size_t count_max) { return gossip_->remove_oldest(count_max); }
  [[nodiscard]] const gossip::replicator& registrations() const noexcept { return *gossip_; }
  /// Returns the receptionist keys that begin with `prefix`, unsorted.
  [[nodiscard]] std::vector<key_count> keys(std::string_view prefix) const;
  /// The effective options, which may differ from the requested ones.
  [[nodiscard]] const gossip::options& gossip_options() const noexcept { return options_.gossip; }
  /// Changes the gossip interval. The value must pass `gossip::options::check`.
  void set_gossip_interval(duration interval, instant now) { gossip_->set_gossip_interval(interval, now); }

  // --- from this node's actors ---

  /// The component that agrees on links and handles watches. Pass it directly any inputs that do not depend on
  /// membership; `poll_ready` returns their effects.
  [[nodiscard]] remote_actors& actors() noexcept { return actors_; }
  void handle_watch(const death_watch& watcher, instant now);

  // --- from the links ---

  /// Handles a message of the watch protocol (a `link_control`) that has arrived over the peer's link.
  void handle_link_control(const actor_node& peer, byte_view envelope, instant now);
  void handle_link_traffic(const link_traffic& traffic, instant now);

  // --- reads ---

  [[nodiscard]] const actor_node& self() const noexcept { return self_; }
  [[nodiscard]] const options& settings() const noexcept { return options_; }
  /// The largest frame that this node accepts.
  [[nodiscard]] std::size_t frame_bytes_max() const noexcept;
  [[nodiscard]] const std::string& address() const noexcept { return address_; }
  [[nodiscard]] cluster::phase phase() const noexcept { return phase_; }
  /// Whether `node` is another member of the cluster, reachable or not. False for this node itself.
  [[nodiscard]] bool is_member(const actor_node& node) const;
  [[nodiscard]] bool is_reachable(const actor_node& node) const;
  /// The members that `registration_update::nodes` has reported as unreachable. This may lag behind `is_reachable`.
  [[nodiscard]] const std::set<actor_node>& reported_unreachable() const noexcept { return reported_unreachable_; }
  /// Whether the cluster is small enough to open links to all members in advance. See `options::eager_links_max`.
  [[nodiscard]] bool links_eagerly() const noexcept { return peers_.size() <= options_.eager_links_max; }
  /// Whether this node *serves*: it may do work that only one side of a network split may do. Always true without the
  /// option `membership.keep_majority`.
  [[nodiscard]] bool serves() const noexcept { return serves_; }
  [[nodiscard]] view_state view() const noexcept;
  /// With `keep_majority`, the number of seed nodes; otherwise 0.
  [[nodiscard]] std::size_t seed_count() const noexcept {
    return options_.membership.keep_majority ? options_.seeds.size() : 0;
  }
  [[nodiscard]] duration majority_delay() const noexcept { return options_.membership.majority_delay; }
  /// The time at which `serves` becomes false if this node gets no more input, or `now` if it is false already. Without
  /// `keep_majority`, the time is `instant_never`.
  [[nodiscard]] instant serves_until(instant now) const { return serves_ ? participant_->serves_until(now) : now; }
  /// The time until which this node has a quorum: more than `seed_count() / 2` votes, including its own. A member votes
  /// for this node by answering its ping, unless the answer says that this node is unreachable. Each vote expires.
  [[nodiscard]] instant quorum_expiry() const { return participant_->supported_until(seed_count() / 2); }
  [[nodiscard]] std::shared_ptr<const member_snapshot> members() const;
  [[nodiscard]] node_counters counters() const;
  [[nodiscard]] membership::status membership_status() const { return participant_->status(); }
  [[nodiscard]] const remote_actors& actors() const noexcept { return actors_; }

 private:
  node_core(options options, std::string address, std::uint64_t wall_clock_ms, prng& random, instant now);
  [[nodiscard]] result<void> start(instant now);
  /// Starts or restarts the membership protocol. `invited_by` is the address of the member that told this node to
  /// rejoin, or empty.
  [[nodiscard]] result<void> start_participant(membership::incarnation incarnation,
                                               const std::vector<std::string>& seeds, std::string_view invited_by,
                                               instant now);

  // Input.
  void handle_gossip(const frame_view& frame, instant now);
  void handle_actors(const frame_view& frame, instant now);
  /// Returns the member that sent the frame, or null for a non-member. If the sender may be about to become a member,
  /// the frame is buffered in `early_frames_`.
  [[nodiscard]] const known_node* sender_of(const frame_view& frame, instant now);
  /// Logs a warning about a frame, a join or a watch between this node and a peer that was rejected. Each kind of
  /// offence is logged only once per peer.
  void log_offence(std::string_view offence, std::string_view offender, std::string_view reason);

  // Output.
  /// Once all registrations are withdrawn, asks the peers to confirm the withdrawal.
  void ask_peers_to_confirm_withdrawals(instant now);
  void report_drain_over();
  void warn_of_lost_messages();
  void poll_membership(instant now);
  void poll_initial_sync(instant now);
  /// Collects the effects of the gossip protocol. Returns true if they forced this node to rejoin.
  bool poll_gossip(instant now);
  void poll_actors(instant now);
  /// Logs that the member's release is too old. A node that is joining for the first time also ends.
  void report_old_member(const actor_node& member, instant now);
  void send(const std::string& to_address, channel channel, const shared_frame& frame);
  /// Sends a gossip or actor frame, which a peer accepts only from a member. If the peer may not know this node yet,
  /// first sends a membership message that introduces this node, on the same connection.
  void send_to_member(const known_node& to, channel channel, const shared_frame& frame);
  [[nodiscard]] shared_frame make_frame(channel layer, byte_view payload) const;

  // Members.
  void handle_member_event(const membership::event& event, instant now);
  void handle_member_up(const membership::member_ptr& member, instant now);
  void set_reachable(const known_node& peer, bool is_reachable, instant now);
  void set_link(const membership::link_change& change);
  void set_serves(bool serves);
  /// Records that other nodes may take over this member's work (`silenced_`), and reports the member as unreachable.
  void mark_silenced(const actor_node& node);
  /// Updates `reported_unreachable_` for this member, and reports a change in `ready::registrations`.
  void report_reachability(const actor_node& node);
  void remove_peer(std::string_view name, member_event_kind kind, instant now);
  [[nodiscard]] known_node_ptr take_peer(std::string_view name, member_event_kind kind);
  /// Reports each node in `departing_` as gone, once all its registrations have been removed.
  void report_departures();
  void expire_stale_peers(instant now);
  /// If the membership protocol knows a member with this name, adds that member as a peer.
  void add_if_member(std::string_view name, instant now);
  /// Joins again with an incarnation above `refused_incarnation`, the highest one that the peers reject.
  void rejoin(std::uint64_t refused_incarnation, std::vector<std::string> seeds, std::string_view invited_by,
              std::string_view reason, instant now);
  void end(std::string reason, instant now);
  /// Refuses all further registrations, with this reason.
  void close_registrations(std::string reason, bool is_failure);
  void set_phase(cluster::phase next);
  [[nodiscard]] std::uint64_t wall_clock_ms(instant now) const;

  options options_;
  std::string address_;
  prng& random_;
  const std::uint64_t start_wall_clock_ms_;
  const instant start_time_;
  std::uint64_t cluster_key_;  ///< the hash of the cluster's name; every frame carries it
  actor_node self_;
  cluster::phase phase_{cluster::phase::joining};
  std::string end_reason_;
  std::string closed_reason_;                 ///< why registrations are refused; empty while they are accepted
  std::optional<late_senders> late_senders_;  ///< set if the drain has timed out while messages kept arriving
  instant last_sent_{instant::min()};         ///< when the last message for a remote actor was sent
  std::optional<drain_period> drain_;
  bool is_drain_over_reported_{false};
  std::unique_ptr<membership::participant> participant_;
  std::unique_ptr<gossip::replicator> gossip_;
  remote_actors actors_;
  initial_sync initial_sync_{options_, address_, start_time_};
  peer_table peers_;
  bool serves_{true};
  /// The unreachable members whose work may be taken over. With `keep_majority`, a member is added only when it has
  /// certainly stopped that work.
  std::set<actor_node> silenced_;
  std::set<actor_node> reported_unreachable_;
  std::set<actor_node> broken_links_;
  std::set<actor_node> departing_;  ///< former members that have not been reported as gone yet
  /// When gossip next applies a part of a large change; see `gossip::replicator::do_slice`.
  instant next_slice_at_{instant_never};
  bool may_rejoin_{true};  ///< false if joining again cannot help
  /// Until when the members that this node has met during its first join may still answer its offers of links.
  instant join_answers_until_{instant::min()};
  early_frames early_frames_;  ///< frames whose sender is not a member yet
  /// The connections that `send_to_member` has used during the current `poll_ready`. This keeps it from introducing
  /// this node twice on one connection.
  std::set<std::pair<const known_node*, channel>> introduced_;
  bool members_changed_{true};
  std::set<std::string, std::less<>> logged_offences_;
  node_counters counters_;
  ready out_;
};

}  // namespace muster::cluster
