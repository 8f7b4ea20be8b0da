#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "muster/gossip/members.hpp"
#include "muster/gossip/origin_table.hpp"
#include "muster/gossip/replicator.hpp"
#include "muster/gossip/snapshot_receiver.hpp"
#include "muster/gossip/snapshot_sender.hpp"

namespace muster::gossip {

/// The state and logic behind `replicator`. Inputs change the tables immediately and queue their output; `poll_ready`
/// turns the queues into messages.
///
/// An *origin* is one incarnation of a node, as the owner of its registrations. Its *version* counts its *operations*,
/// each of which adds or removes one registration.
class replicator::state {
 public:
  state(const options& options, origin_id self, prng& random, instant now);

  // replicator.cpp: this node's registrations, members, inputs and output. `replicator` documents these.
  result<bool> add(const shared_text& key, const entry& entry);
  bool remove(const shared_text& key, const entry& entry);
  std::size_t remove_oldest(std::size_t count_max);
  [[nodiscard]] std::size_t own_count() const;
  result<void> reincarnate(incarnation next);
  void handle_member_up(const origin_id& origin, instant now);
  void greet(const origin_id& origin);
  void handle_member_unreachable(const origin_id& origin);
  void forget(const origin_id& origin, instant now);
  void drop_member(const origin_id& origin);
  void handle_message(const origin_id& from, const message& content, instant now);
  void handle_tick(instant now);
  void set_gossip_interval(duration interval, instant now);
  [[nodiscard]] instant next_deadline() const;
  [[nodiscard]] ready poll_ready();

  // slices.cpp: large jobs that run in bounded steps
  [[nodiscard]] bool has_slices() const noexcept { return !table_.retired().empty() || !installations_.empty(); }
  void do_slice(instant now);
  /// The record of an incarnation whose registrations are being dropped, or null.
  [[nodiscard]] origin_record* find_retired(const origin_id& origin) const;
  /// The record of this node's previous incarnation, while some of its registrations have not moved to the new
  /// incarnation yet. Otherwise null.
  [[nodiscard]] origin_record* former_own() const { return find_retired({self_.node, former_incarnation_}); }

  // Accessors.
  [[nodiscard]] const origin_id& self() const noexcept { return self_; }
  [[nodiscard]] const origin_table& table() const noexcept { return table_; }
  [[nodiscard]] gossip::counters counters() const;

 private:
  [[nodiscard]] std::size_t slice_size() const noexcept;
  void drop_some(origin_record& retired, std::size_t count_max);
  void finish_drop(const origin_id& origin);
  void install_some(const node_id& node, instant now);
  void apply_own(operation own);

  // updates.cpp: applying and relaying updates, chunked transfers
  void handle(const origin_id& from, const update& update, instant now);
  void handle(const origin_id& from, const chunk& chunk, instant now);
  void handle(const origin_id& from, const want_chunks& message, instant now);
  void handle_part(const origin_id& from, const origin_update& part, std::uint8_t hops, instant now);
  void install_snapshot(const origin_id& from, const origin_id& origin, const summary& snapshot_summary,
                        snapshot_content content, bool is_chunked, instant now);
  /// Call it after storing an update or a snapshot in `table_`. Reports any outcome other than `done` as an event. If
  /// the stored registrations of `origin` are incomplete and can be repaired, schedules a new fetch in `to_refetch_`.
  void report_outcome(const origin_id& from, origin_record& origin, origin_table::outcome outcome, instant now);
  void push_own(ready& out);
  void relay(ready& out);
  /// How many times an update must be relayed to reach all members. Also the cap on the `hops` of incoming updates.
  [[nodiscard]] std::uint8_t hops_needed() const;

  // repair.cpp: anti-entropy
  void handle(const origin_id& from, const root& message, instant now);
  void handle(const origin_id& from, const buckets& message, instant now);
  void handle(const origin_id& from, const digest& digest, instant now);
  void handle(const origin_id& from, const greeting& message, instant now);
  void handle(const origin_id& from, const want& message, instant now);
  void handle(const origin_id& from, const forgotten& message, instant now);
  void compare_with(const origin_id& peer);
  void send_digests(const origin_id& to, node_hash first, node_hash last, instant now);
  /// Asks `source` for the changes to the registrations of `origin` after `local_version`, unless a recent request is
  /// pending.
  void request_operations(const origin_id& source, const origin_id& origin, version local_version, instant now);
  /// Requests the missing changes if the peer `from` has a newer version of the registrations of `origin`. Asks `from`,
  /// unless `options::taken_from` forbids that. It then asks `origin` itself, if that member is up.
  void request_if_newer(const origin_id& from, const origin_id& origin, version peer_version, instant now);
  /// Sends the peer `to` the changes that it lacks in the registrations of `origin`. If `options::taken_from` forbids
  /// relaying them, sends only their version, so that the peer can request the changes itself.
  void offer(const origin_id& to, const origin_record& origin, version peer_version, std::size_t& budget_bytes,
             instant now);
  /// Sends the peer `to` the changes of `origin` after `peer_version`, or a snapshot of its registrations, as far as
  /// `budget_bytes` allows.
  void send_missing(const origin_id& to, const origin_record& origin, version peer_version, std::size_t& budget_bytes,
                    instant now);
  void send_answer(const origin_id& to, origin_update part, std::size_t part_bytes);
  /// Requests a new snapshot of each node whose registrations are incomplete here and can be repaired. Skips a node
  /// while its registrations would exceed a limit such as `options::registrations_max`, because the new copy would be
  /// incomplete too.
  void refetch_incomplete_copies(instant now);

  // admission.cpp: which updates are accepted
  //
  /// Returns whether `origin` is another member. If it has this node's name, also checks whether this node must rejoin.
  [[nodiscard]] bool check_is_known_peer(const origin_id& from, const origin_id& origin, version peer_version);
  /// Whether `options::taken_from` lets this node accept the registrations of `origin` from the peer `from`.
  [[nodiscard]] bool is_trusted_source(const origin_id& from, const origin_id& origin) const {
    return options_.taken_from == update_source::any_member || from == origin;
  }
  /// Checks whether this node needs a new incarnation. `mentioned` must have this node's name. Sets `forgotten_self_`
  /// if the peer `from` has removed this node's incarnation, knows a higher one, or knows operations that this node
  /// never made.
  void check_own_identity(const origin_id& from, const origin_id& mentioned, version peer_version, bool is_forgotten);
  void supersede(const origin_id& older, const origin_id& newer, instant now);
  /// Tells each removed member that is still reported as up to rejoin with a new incarnation. Accepts the member
  /// instead if its removal is no longer remembered, normally because `forgotten_horizon` has passed.
  void remind_refused_members(instant now);
  /// Stops reminding the removed member `origin` to rejoin with a new incarnation.
  void remove_refused_member(const origin_id& origin);
  /// Drops the node's registrations, and pending transfers of them. Leaves `members_` unchanged.
  void drop_origin(const node_id& node);
  [[nodiscard]] bool is_self(const node_id& node) const noexcept { return node == self_.node; }
  [[nodiscard]] version version_of(const origin_id& origin) const;
  /// Reports an event, at most once a minute per kind and node.
  void report(event_kind kind, const origin_id& origin, std::string text, instant now);
  void report_malformed(const origin_id& from, std::string_view text, instant now);

  void send(const origin_id& to, message content) {
    outbox_.push_back({{to}, std::move(content)});
    appendable_answer_bytes_ = 0;
  }

  options options_;
  origin_id self_;
  incarnation former_incarnation_{};
  prng& random_;
  members members_;
  origin_table table_;
  snapshot_sender snapshot_sender_;
  snapshot_receiver snapshot_receiver_;
  gossip::counters counters_;
  incarnation highest_refused_own_incarnation_{};  ///< the highest incarnation of this node that a peer has rejected
  instant next_comparison_;
  /// Incarnations that this node has removed and still refuses, although the membership layer reports them as up. A
  /// `forgotten` message tells them to take a new incarnation. It is repeated at each gossip interval, because it may
  /// be lost, and two nodes that have removed each other exchange no other gossip.
  std::map<node_id, incarnation> refused_members_;
  /// For each node whose registrations have been requested, the time until which the request is not repeated.
  std::map<node_id, instant> request_deadlines_;
  std::map<node_id, instant> to_refetch_;  ///< nodes whose registrations are incomplete here, and when to refetch
  struct installation {
    origin_id source;
    bool asks_for_later_operations{false};
  };
  std::map<node_id, installation> installations_;  ///< the snapshots that are being installed, by node
  std::map<std::pair<event_kind, node_id>, instant> reported_at_;

  // Output for the next `poll_ready`.
  struct own_operation {
    gossip::operation operation;
    summary after;
  };
  struct pending_relay {
    origin_update part;
    std::uint8_t hops;
    origin_id from;
  };
  std::vector<own_operation> to_push_;
  std::vector<pending_relay> to_relay_;
  std::map<origin_id, std::vector<want_line>> wants_;  ///< queued requests for missing changes, by the peer to ask
  std::vector<outgoing> outbox_;
  std::size_t appendable_answer_bytes_{0};  ///< size of `outbox_.back()` if `send_answer` may append to it, else 0
  std::optional<gossip::forgotten_self> forgotten_self_;  ///< set if this node needs a new incarnation
  std::vector<event> events_;
};

}  // namespace muster::gossip
