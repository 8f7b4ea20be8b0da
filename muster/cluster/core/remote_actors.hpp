#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/actor/remote.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/core/ready.hpp"
#include "muster/cluster/options.hpp"
#include "muster/cluster/wire/actor_messages.hpp"
#include "muster/cluster/wire/link_greeting.hpp"

namespace muster::cluster {

/// Agrees on links with the peers, and handles the watches between local and remote actors. Its owner, a `node_core` or
/// a `guests::tunnel_actor`, reports changes of the peers to it. Internal to this folder.
///
/// Watch requests, and notices that a watched actor has ended, are resent until the other node confirms them. So both
/// nodes eventually agree on the watches, even if a link is given up. Each new request or notice gets a number, its
/// *round*, which the confirmation repeats.
///
/// A member of 0.5.0 or earlier is *refused*: it gets no link. The watches on its actors last until it is removed,
/// because these actors may still be running.
class remote_actors {
 public:
  struct outgoing_payload {
    actor_node to;
    bytes payload;
  };
  struct message_counters {
    std::uint64_t sent{0};
    std::uint64_t delivered{0};    ///< handed over to this node's actors
    std::uint64_t undelivered{0};  ///< received, but not delivered; see `delivery_failure`
    std::uint64_t misdirected{0};  ///< meant for another incarnation of this node, or sent by a non-member
    std::uint64_t watches_refused{0};
  };
  struct effects {
    std::vector<outgoing_payload> payloads;  ///< offers and acceptances of links
    std::vector<link_decision> link_decisions;
    std::vector<link_control> link_controls;
    std::vector<local_watch> watches;
    std::vector<death_watch> terminated;
    std::vector<actor_node> refused;         ///< members that are too old; each incarnation appears only once
    std::vector<actor_node> at_watch_limit;  ///< nodes that have reached the limit of watches
    std::vector<std::pair<actor_node, differing_setting>> differing_settings;
  };

  /// Whether a member is reachable. Empty for a non-member.
  using reachability_lookup = std::function<std::optional<bool>(const actor_node&)>;

  remote_actors(const options& options, actor_node self, reachability_lookup reachability_of)
      : options_{options}, self_{std::move(self)}, reachability_of_{std::move(reachability_of)} {}

  // --- nodes, as node_core knows them ---

  /// Call this when a member has joined or has become reachable again.
  void handle_node_up(const actor_node& node, instant now);
  void handle_node_unreachable(const actor_node& node);
  void handle_node_removed(const actor_node& node);
  /// Ends the watches between this node and `node`, a peer from before this node rejoined. Call it when this node gives
  /// up waiting for that peer to reappear as a member. Unlike a removed node, `node` may return with the same
  /// incarnation, so the numbering of the watch requests to it continues.
  void handle_node_dropped(const actor_node& node);
  /// This node has left the cluster. Ends the watches on actors whose node is still unknown.
  void handle_cluster_left();
  /// Switches to this node's new incarnation, and prepares to resend its watches, which the peers have forgotten.
  void handle_new_incarnation(actor_node self);

  // --- from this node's actors ---

  /// Starts watching a remote actor. If `is_known_gone` is true, the watcher is told at once that the watched actor has
  /// ended. The caller sets it if, for example, that actor's node has been removed or has restarted, or if this node
  /// has left the cluster.
  void watch(const death_watch& watcher, bool is_known_gone, instant now);
  void unwatch(const death_watch& watcher, instant now);
  void handle_local_ended(const actor_key& key, instant now);

  // --- links ---

  /// Offers a link to the member, and repeats the offer until it is answered.
  void offer_link(const actor_node& node, instant now);
  [[nodiscard]] result<void> handle_link_control(const actor_node& from, byte_view payload, instant now);
  void count(const link_traffic& traffic) noexcept;

  // --- from other nodes, and timers ---

  /// Handles the payload of an actor frame from the member `from` that no link has taken. Fails if the payload cannot
  /// be decoded.
  [[nodiscard]] result<void> handle_payload(const actor_node& from, byte_view payload, instant now);
  void handle_tick(instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return next_deadline_; }

  [[nodiscard]] effects take_effects() { return std::exchange(out_, {}); }
  [[nodiscard]] message_counters counters() const noexcept { return counters_; }
  /// Whether this node keeps link and watch state for `node`. A link offer in either direction creates that state
  /// too, so the two nodes' actors may not have exchanged anything.
  [[nodiscard]] bool has_session(const actor_node& node) const { return sessions_.contains(node); }
  /// The number of remote actors that this node watches.
  [[nodiscard]] std::size_t watch_count() const;
  /// The number of (local actor, watching node) pairs.
  [[nodiscard]] std::size_t incoming_watch_count() const;
  /// Whether another node watches a local path with this prefix.
  [[nodiscard]] bool is_prefix_watched(std::string_view prefix) const;

 private:
  enum class link_state : std::uint8_t { undecided, agreed, refused };
  struct outgoing_watch {
    bool is_wanted{false};   ///< false: the latest request is an `unwatch`
    std::uint64_t round{0};  ///< numbers the latest request; answers to earlier requests are ignored
    std::map<actor_incarnation, death_watch> watchers;  ///< keyed by `death_watch::watcher_number`
  };
  enum class watched_state : std::uint8_t { alive, ended };
  /// The state of the link and the watches between this node's incarnation and one incarnation of a peer.
  struct peer_session {
    link_state link{link_state::undecided};  ///< watch messages are sent only once the link is `agreed`
    bool is_offering{false};
    bool has_greeted{false};  ///< the peer's `link_greeting` has arrived
    bool was_refused{false};  ///< unlike `link`, this outlasts a rejoin of this node
    bool is_reachable{true};
    std::uint64_t last_sequence{0};  ///< the number of the last payload sent
    std::uint64_t rounds{0};         ///< the counter that numbers this node's `watch`, `unwatch` and `ended` messages
    std::map<actor_key, outgoing_watch> watches;    ///< the peer's actors that we watch
    std::set<actor_key> unconfirmed;                ///< watches whose latest request is unconfirmed
    std::map<actor_key, watched_state> watched_by;  ///< our actors that the peer watches
    /// The `ended` notices that the peer has not confirmed, each with its request number.
    std::map<actor_key, std::uint64_t> unconfirmed_ends;
    instant retry_at{instant_never};
    int fruitless_retries{0};         ///< consecutive retries without progress; each doubles the delay
    std::size_t last_unconfirmed{0};  ///< the number of unconfirmed requests and notices at the last retry
  };
  using session_map = std::map<actor_node, peer_session>;
  /// The watches on the actors of a node that is not known as a member yet.
  struct pending_watches {
    instant deadline;
    std::map<std::pair<actor_incarnation, actor_key>, death_watch> watchers;  ///< keyed by watcher and target
  };

  /// Returns the state of the link and the watches with a member, or `end()` for a non-member. It is created on first
  /// use, because most pairs of nodes never exchange actor messages.
  [[nodiscard]] session_map::iterator session_with(const actor_node& node);
  void send(session_map::iterator to, actor_message message);
  void send_link_notice(session_map::iterator to, std::string_view name);
  void offer_link(session_map::iterator peer, instant now);
  void handle_greeting(session_map::iterator peer, const link_greeting& greeting, instant now);
  void agree(session_map::iterator peer, instant now);
  void refuse(session_map::iterator peer);
  /// Drops a packet that no link has taken, because it is malformed or its link does not exist. The sender will resend
  /// it. Fails if the packet is malformed.
  [[nodiscard]] result<void> reject_packet(byte_view payload);
  void handle(session_map::iterator from, cluster::watch& message, instant now);
  void handle(session_map::iterator from, watching& message, instant now);
  void handle(session_map::iterator from, watch_refused& message, instant now);
  void handle(session_map::iterator from, cluster::unwatch& message, instant now);
  void handle(session_map::iterator from, unwatched& message, instant now);
  void handle(session_map::iterator from, ended& message, instant now);
  void handle(session_map::iterator from, ended_heard& message, instant now);

  /// Sends a `watch` or `unwatch` request under a new request number (round), and repeats it until it is confirmed.
  void start_round(session_map::iterator peer, const actor_key& key, instant now);
  /// Sends or resends the current `watch` or `unwatch` request.
  void send_request(session_map::iterator peer, const actor_key& key);
  void retry(session_map::iterator peer, instant now);
  void schedule_retry(peer_session& peer_state, instant deadline) {
    peer_state.retry_at = std::min(peer_state.retry_at, deadline);
    wake_at(deadline);
  }
  void wake_at(instant deadline) { next_deadline_ = std::min(next_deadline_, deadline); }
  /// Returns the watch of `key` if `round` is the number of its latest request, and null otherwise.
  [[nodiscard]] static outgoing_watch* find_watch(peer_session& peer_state, const actor_key& key, std::uint64_t round);
  /// Reports `terminated` to all local watchers and removes the watch.
  void terminate_watch(peer_session& peer_state, const actor_key& key);
  /// Ends the pending watches on earlier incarnations of `node`.
  void terminate_pending_before(const actor_node& node);
  void end_watches(const actor_node& node, peer_session& peer_state);
  void add_watch(session_map::iterator peer, const death_watch& watcher, instant now);
  void drop_incoming_watches(const actor_node& node, peer_session& peer_state);
  void remove_watching_node(const actor_node& watcher, const actor_key& key);

  const options& options_;
  actor_node self_;
  reachability_lookup reachability_of_;
  session_map sessions_;
  std::map<actor_node, pending_watches> pending_watches_;
  std::map<actor_key, std::set<actor_node>> watching_nodes_;  ///< for each local actor, the nodes that watch it
  instant next_deadline_{instant_never};                      // a lower bound on the next deadline
  effects out_;
  message_counters counters_;
};

}  // namespace muster::cluster
