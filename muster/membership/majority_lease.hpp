#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/membership/member.hpp"
#include "muster/membership/member_table.hpp"
#include "muster/membership/options.hpp"
#include "muster/membership/vote_tracker.hpp"

namespace muster::membership {

/// With `options::keep_majority`: decides whether this participant (the local member) may *serve*, that is, do work
/// that only one side of a network split may do. It also decides which members are *silenced*, that is, have certainly
/// stopped serving. Internal to this directory. All times come from the clock of the driver (the code that runs the
/// participant), so they include pauses of the process.
///
/// A *lease* is a time span of half of `majority_delay`. A participant serves while a majority has answered pings that
/// it sent within the last lease, and none of these answers called it unreachable. Time counts from the ping, not from
/// the answer, so a paused process cannot use answers that were queued during the pause.
///
/// This majority decides which side of a split continues. But two members with different member tables can each find a
/// majority. So `vote_tracker` also keeps one count of votes against every other member: it compares the members that
/// side with this participant and those that side with that member. As a result, while this participant serves and has
/// silenced a member, that member cannot win its own count and does not serve.
class majority_lease {
 public:
  using slot = member_table::slot;

  majority_lease(const options& options, instant now);

  void add(slot index, const member_ptr& member, instant now);
  void remove(slot index, bool has_left, instant now);
  /// Records that a member has become unreachable. Call it again whenever the member's refutation counter rises,
  /// because another member must then have reached it, and the unreachable period starts anew.
  void set_unreachable(slot index, instant now);
  void set_reachable(slot index, instant now);
  /// Records that the member's host has refused a connection, which shows that the process has exited.
  ///
  /// A refusal within one lease (half of `majority_delay`) after `add` is no proof, because the connection attempt may
  /// date from before the member started. After that time, `update` requests one more probe. If that probe is refused
  /// too, no other member has to confirm the refusal.
  void set_stopped(slot index, instant now);
  /// Whether a refused connection proves that the member's process has exited. It does only if the member has answered
  /// at this address before, either to this process or to a member whose indirect probe was refused too. Otherwise the
  /// address may lead to a different machine when it is used from this host.
  [[nodiscard]] bool trusts_refusal(slot index) const {
    return voters_.at(index).has_answered || voters_.at(index).has_refused;
  }
  /// Whether a refused connection to the member should be passed to `set_stopped`. False if one is already recorded.
  [[nodiscard]] bool wants_refusal(slot index) const {
    return !voters_.at(index).is_stopped && !voters_.at(index).has_refused_early;
  }
  [[nodiscard]] bool is_stopped(slot index) const { return voters_.at(index).is_stopped; }
  /// Records that a connection to the member was refused, even if that does not prove that its process has exited.
  void handle_closed_port(slot index) { voters_.at(index).has_closed_port = true; }
  /// Whether to ignore the member when deciding which side of a partition must leave the cluster. That is the case if
  /// its process has exited, or has probably exited while joining: it started after this participant, has never
  /// answered, and its port is closed. Without proof of its exit, the member still counts as a vote against serving
  /// until it is removed.
  [[nodiscard]] bool is_on_no_side(slot index) const;
  /// Whether `update` has reported the member as silenced (certain to have stopped serving), and that report is still
  /// valid.
  [[nodiscard]] bool is_silenced(slot index) const { return voters_.at(index).is_silenced; }

  /// Whether this process is *established*: it has seen the cluster stable for `majority_delay`, and so no longer
  /// counts as newly joined.
  [[nodiscard]] bool is_self_established() const noexcept { return is_self_established_; }
  /// Records that the member reports itself as established: it has seen the cluster stable for `majority_delay`.
  void set_says_established(slot index) { voters_.at(index).says_established = true; }

  [[nodiscard]] vote_tracker& votes() noexcept { return votes_; }
  /// Whether this process may answer a ping from `asker` with a vote that `asker` may serve. It may not while it cannot
  /// reach a majority, while it waits for its old cluster after a rejoin, or shortly after `asker` was unreachable for
  /// a lease or longer.
  [[nodiscard]] bool may_support(const member& asker, instant now) const;
  /// Returns the cluster's size, including `absent_voters_` but not the members for which `is_on_no_side` is true. The
  /// result is at least `former_size_`. A rejoining process passes it as `options::former_size`, so that it can
  /// recognize a majority of its old cluster.
  [[nodiscard]] std::size_t size_to_remember() const;

  struct vote_request {
    std::uint64_t sequence{0};
    instant sent_at;
    bool is_ping{false};                                ///< false for a `hello`, which carries no `statements`
    bool is_partial{false};                             ///< some `statements` did not fit into the ping
    std::vector<vote_tracker::statement> statements{};  ///< what the ping says about other members
  };
  /// Returns the members that are due for a ping, whose answer renews their vote for this process. Call
  /// `record_request` for each.
  [[nodiscard]] std::vector<slot> due(instant now) const;
  void record_request(slot index, vote_request request);
  void handle_answer(slot from, std::uint64_t sequence, bool calls_us_unreachable, instant now);

  struct changes {
    std::optional<bool> serves;
    std::vector<slot> silenced;
    /// True if this participant must rejoin as a new incarnation although it is in the majority. That happens when a
    /// removed member may still be running, and too few votes prove that it has stopped serving. No more votes will
    /// come, because the other members have already confirmed the removal.
    bool must_rejoin{false};
    /// Members to probe again, because their port was closed too soon after `add` to prove an exit.
    std::vector<slot> to_probe;
  };
  /// Recounts the votes, and returns the decisions that have changed since the last call.
  [[nodiscard]] changes update(instant now);
  /// Returns the time at which this process must stop its majority-only work unless it gets more votes, or `now` if it
  /// has already had to stop.
  [[nodiscard]] instant serves_until(instant now) const;
  /// Returns the time until which this process holds unexpired votes from at least `count` other members. `count` must
  /// be above zero.
  [[nodiscard]] instant supported_until(std::size_t count) const;
  /// When to call `due` and `update` again. Always later than the `now` of the last `update`.
  [[nodiscard]] instant next_deadline() const noexcept { return next_deadline_; }

 private:
  struct voter {
    member_ptr member;
    instant added_at;
    /// False while the member counts as newly joined (a *newcomer*). It becomes *established* once the cluster has been
    /// stable for `majority_delay_`. If this process is a newcomer itself, it also treats a member as established that
    /// started at least `head_start_min_` earlier.
    bool is_established{false};
    bool says_established{false};
    bool has_answered{false};
    bool has_refused{false};  ///< `set_stopped` has recorded a refusal since the member last became reachable
    bool has_closed_port{false};
    bool is_stopped{false};
    bool is_silenced{false};  ///< `update` has reported that the member's work may be taken over
    std::vector<vote_request> unanswered;
    instant due_at{instant::min()};        ///< when to ping the member for its next vote
    instant supported_at{instant::min()};  ///< send time of the last ping that won this member's vote
    /// A connection was refused too soon after `add` to prove that the member has exited; see `set_stopped`.
    bool has_refused_early{false};
    std::optional<instant> unreachable_since;
  };
  /// A long-standing (established) member that was removed while this process had no majority. It may still be alive on
  /// the other side of a partition, so it counts as a vote against this process. That ends when this process has a
  /// majority despite that vote, or when `vote_tracker` proves that the member has stopped serving.
  struct absent_voter {
    std::string name;
    std::string address;
    bool has_answered{false};
  };

  /// The set of members in which a majority is required.
  enum class voter_set : std::uint8_t { established, all };
  enum class tie_break : std::uint8_t { loses, lowest_address_wins, wins };

  [[nodiscard]] bool started_long_before_us(const member& member) const noexcept;
  template <typename Agrees>
  [[nodiscard]] bool is_majority(voter_set electorate, const Agrees& agrees, tie_break tie_rule) const;
  /// Whether the members for which `agrees` is true form a majority. They normally need one both among all members and
  /// among the established ones (see `voter::is_established`), with `own_tie_break` for ties. If no established member
  /// is known, all members must agree. For a newly joined process, `is_backed_by_established` is also sufficient.
  template <typename Agrees>
  [[nodiscard]] bool is_majority(const Agrees& agrees) const;
  /// Lets a newly joined process follow the established (long-standing) members. Returns true if the agreeing members
  /// that report themselves as established outnumber all members that disagree. Always false once this process is
  /// established itself.
  template <typename Agrees>
  [[nodiscard]] bool is_backed_by_established(const Agrees& agrees) const;
  /// Whether any known member, including this process, is established rather than newly joined.
  [[nodiscard]] bool knows_established() const;
  /// Whether a majority has voted for this process, in answers to pings that were sent at or after `since`.
  [[nodiscard]] bool has_majority(instant since) const;
  /// Returns the rule for a tied vote. A process that is not established yet loses a tie, because its member table may
  /// be incomplete.
  [[nodiscard]] tie_break own_tie_break() const noexcept {
    return is_self_established_ ? tie_break::lowest_address_wins : tie_break::loses;
  }
  [[nodiscard]] duration retry_interval() const noexcept { return lease_ / 20; }
  /// Ends two waits when they are over. A rejoined process waits until it reaches more than `former_size_` / 2 members,
  /// itself included. New members wait for a stable period before they count as established.
  void end_waiting_periods(instant now);
  /// Returns the time at which the current members stop counting as newly joined, if no member joins or fails until
  /// then.
  [[nodiscard]] instant established_at() const;
  /// Marks an unreachable member as *silenced* (its work may be taken over) if it has certainly stopped serving.
  /// Returns true if this call marked it.
  [[nodiscard]] bool try_silence(voter& voter, instant now);
  /// The next time after `now` at which a vote expires.
  [[nodiscard]] instant next_expiry(instant now) const;
  void update_deadline(instant now);

  duration majority_delay_;
  duration lease_;
  std::string own_address_;
  incarnation own_incarnation_;
  duration head_start_min_;  // a member that started this long before us does not count as newly joined
  // False after a rejoin until another member is known, so that this process alone is no majority.
  bool may_have_majority_;
  std::map<slot, voter> voters_;  // all members except this participant
  std::vector<absent_voter> absent_voters_;
  bool is_self_established_{false};  // this participant has seen a stable period of `majority_delay_`
  instant stable_since_;             // since this time, all members have voted for this process
  bool serves_{true};
  // While this process is trying to rejoin, the size that its cluster had; otherwise 0. Until it has found that cluster
  // again, the process has no majority, and votes for no other member.
  std::size_t former_size_;
  vote_tracker votes_;
  instant next_deadline_{instant::min()};
};

}  // namespace muster::membership
