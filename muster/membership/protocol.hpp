#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <queue>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "muster/membership/awareness.hpp"
#include "muster/membership/departed.hpp"
#include "muster/membership/majority_lease.hpp"
#include "muster/membership/member_table.hpp"
#include "muster/membership/message_codec.hpp"
#include "muster/membership/participant.hpp"
#include "muster/membership/probe_table.hpp"
#include "muster/membership/seed_tracker.hpp"
#include "muster/membership/suspicion.hpp"
#include "muster/membership/update_queue.hpp"

namespace muster::membership {

/// The state and logic behind `participant`. The functions are split by subject: protocol.cpp (time, sending),
/// receiving.cpp, claims.cpp (merging claims), probing.cpp, links.cpp, tables.cpp (joining, comparing member tables,
/// healing partitions), endings.cpp (leaving, removal), serving.cpp (the votes that `options::keep_majority` needs).
///
/// A *claim* says that a member is alive, suspect, unreachable or departed. Claims that spread by gossip are *updates*.
/// A *slot* is the index of a member in `table_`. The clock of this class (`now_`) excludes pauses of the process, so
/// no deadline expires during a pause (see `advance`).
class participant::protocol {
 public:
  protocol(options options, prng& random, instant now);
  protocol(const protocol&) = delete;
  protocol& operator=(const protocol&) = delete;

  void handle_message(byte_view content, std::string_view authenticated_name, instant now);
  void handle_connection_lost(std::string_view address, instant now);
  void handle_connection_refused(std::string_view address, instant now);
  void set_may_form_cluster(bool is_allowed) noexcept { seeds_.set_may_form_cluster(is_allowed); }
  void handle_connection_accepted(std::string_view address, instant now);
  void handle_leave(instant now);
  void handle_tick(instant now);
  [[nodiscard]] bytes introduction_to(const member& target);
  [[nodiscard]] ready poll_ready(instant now);
  [[nodiscard]] instant next_deadline() const;
  [[nodiscard]] instant serves_until(instant now) const {
    return majority_lease_ ? majority_lease_->serves_until(now) : instant_never;
  }
  /// The time until which at least `count` other members vote for this participant; see `participant::supported_until`.
  [[nodiscard]] instant supported_until(std::size_t count) const {
    return majority_lease_ && count != 0 ? majority_lease_->supported_until(count) : instant_never;
  }
  [[nodiscard]] bool is_silenced(member_table::slot index) const {
    return table_.at(index).state == claim_state::unreachable &&
           (!majority_lease_ || majority_lease_->is_silenced(index));
  }

  [[nodiscard]] const member_ptr& self() const noexcept { return self_; }
  [[nodiscard]] const member_table& table() const noexcept { return table_; }
  [[nodiscard]] const departed& departed_members() const noexcept { return departed_; }
  [[nodiscard]] std::shared_ptr<const member_list> members() const;
  [[nodiscard]] membership::status status() const;

 private:
  using slot = member_table::slot;
  using probe = probe_table::probe;
  using relay = probe_table::relay;
  static constexpr slot none = member_table::none;

  /// How a claim arrived. This decides how far it is trusted and whether it is passed on.
  enum class claim_source : std::uint8_t {
    direct,    ///< from the member that the claim is about
    update,    ///< from gossip, so it is recent
    table,     ///< from another member's table, which may be out of date, especially after a partition
    own_join,  ///< from the table received on joining, so the other members know the claim already
  };

  enum class timer_kind : std::uint8_t {
    probe_indirectly,
    probe_ends,
    relay_ends,
    suspicion_ends,
    removal,
    link_check
  };

  struct timer {
    instant deadline;
    timer_kind kind{};
    std::uint64_t id{0};  ///< a sequence number or a slot; may be stale when the timer fires

    friend bool operator>(const timer& left, const timer& right) noexcept { return left.deadline > right.deadline; }
  };

  /// Whether the gossip or member table that was just merged reports this process as suspect or unreachable.
  struct merge_result {
    bool accuses_us{false};            ///< a claim calls us suspect or unreachable
    bool calls_us_unreachable{false};  ///< gossip (not a peer's member table) calls us unreachable

    merge_result& operator|=(merge_result other) noexcept {
      accuses_us |= other.accuses_us;
      calls_us_unreachable |= other.calls_us_unreachable;
      return *this;
    }
  };

  struct leave_state {
    instant deadline;
    instant next_ping_at{instant_never};
    std::uint64_t first_sequence{0};        ///< the sequence number of the first leave ping
    std::vector<member_ptr> unconfirmed{};  ///< members that have not yet confirmed our leave

    [[nodiscard]] instant next_deadline() const noexcept { return std::min(deadline, next_ping_at); }
  };

  // --- protocol.cpp ---
  void advance(instant now);
  void run_timers();
  void fire(const timer& expired);
  [[nodiscard]] instant next_internal_deadline() const;
  void set_timer(instant deadline, timer_kind kind, std::uint64_t id);

  [[nodiscard]] header header_to(incarnation to) const noexcept;
  [[nodiscard]] sender_info own_sender_info() const noexcept;
  [[nodiscard]] std::size_t update_bytes_max() const noexcept;
  void post(member_ptr to, std::string address, traffic kind, bytes content);
  /// Sends a message to a member, and piggybacks as many claims about members as fit. Their order is: `first_claim`,
  /// any claim that the receiver is suspect or unreachable, `extra_claims`, and queued gossip.
  void send(const member_ptr& to, body payload, traffic kind, const std::optional<claim>& first_claim = {},
            std::span<const claim> extra_claims = {});
  /// Sends a message that non-members also accept; it carries no piggybacked gossip. If `to` is null, it goes to
  /// `address`.
  void send_without_updates(const member_ptr& to, std::string_view address, incarnation to_incarnation, body content,
                            traffic kind);
  void queue_update(update_queue::item update);
  void gossip_now();

  // --- receiving.cpp ---
  void receive(const message& message);
  void receive_from_removed(departed::record& from, const message& message);
  void receive_from_member(slot from, const message& message);
  void receive_from_non_member(const message& message);
  void handle(const member_ptr& from, const ping& ping, std::span<const claim> updates, merge_result merged);
  void handle(const member_ptr& from, const ack& answer, merge_result merged);
  void handle(const member_ptr& from, const ping_request& request);
  void handle(const member_ptr& from, const nack& nack);

  // --- claims.cpp ---
  /// Applies claims about members to the member table. Stops early if a claim ends this process's membership.
  [[nodiscard]] merge_result merge_claims(std::span<const claim> claims, claim_source source);
  merge_result merge_claim(const claim& claim, claim_source source);
  [[nodiscard]] merge_result merge_about_self(const claim& claim, claim_source source);
  /// Merges a *final* claim: one that says that a member has left or was removed.
  void merge_final(const claim& claim, claim_source source);
  void merge_about_member(slot index, const claim& claim, claim_source source);
  void merge_about_unknown(const claim& claim, claim_source source);
  /// Removes the member `holder`, because the later incarnation `successor` has the same name or address. If `holder`
  /// is this participant, the participant ends instead, and the result is true.
  [[nodiscard]] bool replace_holder(slot holder, const claim& successor);
  [[nodiscard]] member_ptr to_member(const claim& claim);
  void add_member(const claim& claim, claim_source source);
  void set_alive(slot index, std::uint32_t counter);
  void set_suspect(slot index, std::uint32_t counter, incarnation accuser);
  void set_unreachable(slot index, std::uint32_t counter, bool should_announce = true);
  void remove(slot index, claim_state state);
  void announce(slot index, incarnation accuser = {});
  void announce_departure(const member_ptr& member, claim_state state);
  void refute(std::uint32_t counter);
  /// The claim that refutes a suspicion against this participant.
  [[nodiscard]] claim refutation() const;
  void mark_changed() noexcept { ++version_; }
  void emit(event_kind kind, const member_ptr& member);
  /// The claim that a suspect or unreachable member has to refute. Empty if the member is alive.
  [[nodiscard]] std::optional<claim> accusation_of(slot index) const;

  // --- probing.cpp ---
  void probe_next();
  /// Starts to probe a member. An urgent probe starts the indirect probes at once, without waiting for the direct one
  /// to time out.
  void start_probe(slot index, bool is_urgent, bool is_challenge = false);
  void send_probe(std::uint64_t sequence);
  /// Resends a probe after its connection broke.
  void repeat_probe(std::uint64_t sequence);
  void probe_indirectly(std::uint64_t sequence);
  void probe_failed(std::uint64_t sequence);
  /// Whether a refused connection counts as proof that the target has exited; see `majority_lease::trusts_refusal`.
  /// Without keep_majority every refusal counts, because it only makes the member unreachable, which the member can
  /// refute.
  [[nodiscard]] bool trusts_refusal(const member& target) const;
  /// For a probe whose connection was refused: whether the relays' answers confirm that no process listens at the
  /// target's address.
  [[nodiscard]] bool is_refusal_confirmed(const probe& pending) const;
  /// Makes the probe's target unreachable if its host has refused our connection, and the relays confirm that.
  void conclude_if_refused(std::uint64_t sequence);
  void end_relayed_probe(std::uint64_t sequence, bool is_refused);
  void probe_challenged_members();

  // --- links.cpp ---
  void begin_link_check(const member_ptr& target);
  void continue_link_check(slot index);

  // --- tables.cpp ---
  void handle_hello(const message& message, const hello& hello);
  void handle_refused(const refused& answer);
  void handle_digest(const message& message, const digest& digest);
  merge_result handle_records(const message& message, const records& part);
  /// Adds the sender as a member if allowed. Returns its slot, or `none`.
  [[nodiscard]] slot admit(const header& from, const sender_info& sender);
  /// Sends the member table, or some of its buckets. `low` and `high` are a bit mask of the buckets to send, as in
  /// `records::wanted_low` and `wanted_high`.
  void send_table(const member_ptr& to, std::uint64_t sequence, std::size_t bucket_count, std::uint64_t low,
                  std::uint64_t high, bool wants_reply);
  [[nodiscard]] bool answers_hello(std::uint64_t sequence) const { return seeds_.find_hello(sequence) != nullptr; }
  void send_hello(const member_ptr& to, const std::string& address, hello_purpose purpose,
                  std::optional<search> sought = {});
  void join_seeds();
  void compare_tables();
  /// The shorter delay before the next `compare_tables`. It is used instead of `options::sync_interval` after a join,
  /// and after a comparison has found differences.
  [[nodiscard]] duration short_sync_interval() const;
  void try_to_heal();
  void mark_joined();

  // --- endings.cpp ---
  void send_removed_notice(departed::record& target, std::string_view address, bool is_answer);
  void handle_removed_notice(const message& message, const removed_notice& notice, bool sender_is_removed);
  void continue_leave();
  /// Probes the unreachable members shortly before `decide_majority`. A refused connection shows that a member has
  /// exited, and so is not on the other side of a partition.
  void probe_unreachable();
  void decide_majority();
  void reconsider_majority();
  [[nodiscard]] std::string_view lowest_reachable_address() const;
  /// Ends this participant, and asks the driver for a new one with an incarnation higher than `above`. `invited_by` is
  /// the address of the member that told us to rejoin, or empty.
  void request_rejoin(incarnation above, std::string_view invited_by, std::string reason);
  void end();

  // --- serving.cpp ---
  /// A marker in an `ack`, which says that the sender is established: it has seen the cluster stable for
  /// `majority_delay`. The marker has the form of a claim, but changes no member table, because it names an unknown
  /// member and has no address.
  static constexpr claim established_mark{
      .state = claim_state::alive, .name = "established", .incarnation = incarnation{1}};
  [[nodiscard]] claim claim_of(const vote_tracker::statement& statement) const;
  [[nodiscard]] claim final_claim(const member& member, claim_state state) const;
  void ask_for_vote(slot index);
  /// Processes the claims in a ping for `keep_majority`. Records that the sender knows each current member that they
  /// mention, which `vote_tracker` needs for counting votes.
  ///
  /// Returns corrections of the stale claims, to be sent in the `ack`. The `ack` implicitly confirms all claims that
  /// it does not correct.
  [[nodiscard]] std::vector<claim> record_ping_and_list_corrections(const member& from, std::span<const claim> updates);
  /// With keep_majority, the answer to a ping counts as a vote that `asker` may keep doing its work. Returns the
  /// claim that the answer must carry to deny this vote, or nothing if this participant may give the vote.
  [[nodiscard]] std::optional<claim> refusal_of_support(const member& asker) const;
  void update_lease();

  options options_;
  prng& random_;
  member_ptr self_;
  member_table table_;
  departed departed_;
  update_queue updates_;
  awareness awareness_;
  counters counters_;
  ready out_;
  phase phase_{phase::joining};

  instant now_with_pauses_;  // the caller's `now`; `majority_lease_` uses it, so that votes expire during a pause
  duration paused_total_{0};
  instant now_;  // `now_with_pauses_` minus `paused_total_`
  std::priority_queue<timer, std::vector<timer>, std::greater<>> timers_;
  instant next_gossip_{instant_never};
  instant last_gossip_{instant::min()};
  instant next_sync_{instant_never};  // when to call `compare_tables`
  instant majority_deadline_{instant_never};
  instant last_probes_at_{instant_never};  // when to call `probe_unreachable`

  std::uint64_t sequence_;
  probe_table probes_{options_, table_};
  seed_tracker seeds_;
  std::unordered_map<slot, suspicion> suspicions_;
  std::unordered_map<slot, instant> removal_deadlines_;

  std::optional<leave_state> leave_;   // set once `handle_leave` has been called
  bool was_treated_as_member_{false};  // another member has treated this incarnation as a member

  std::optional<majority_lease> majority_lease_;  // set only with keep_majority

  std::uint64_t version_{1};           // rises with each change of the member list
  std::uint64_t reported_version_{1};  // the version at the last `ready::members_changed`
  mutable std::shared_ptr<const member_list> cached_members_;
};

}  // namespace muster::membership
