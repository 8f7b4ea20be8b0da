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
#include "muster/membership/vote_ledger.hpp"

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
/// majority. So `vote_ledger` also keeps one count of votes against every other member: it compares the members that
/// side with this participant and those that side with that member. As a result, while this participant serves and has
/// silenced a member, that member cannot win its own count and does not serve.
class majority_lease {
 public:
  using slot = member_table::slot;

  majority_lease(const options& options, instant now);

  void add(slot index, const member_ptr& member, instant now);
  void remove(slot index, bool has_left, instant now);
  /// Call this when a member becomes unreachable, and again whenever its `claim::counter` rises, which means that
  /// another member has reached it meanwhile.
  void set_unreachable(slot index, instant now);
  void set_reachable(slot index, instant now);
  /// Call this when the member's host refuses a connection, which shows that the process has exited.
  ///
  /// A refusal within one lease after `add` is not enough, because the connection attempt may date from before the
  /// member started. When that lease has passed, `update` asks for one more probe. If that probe is refused too, no
  /// relay has to confirm the refusal.
  void set_stopped(slot index, instant now);
  /// Whether a refused connection proves that the member's process has exited. It does only if the member has answered
  /// at this address before, either to this participant or to a relay that has confirmed the refusal. Otherwise the
  /// address may lead to a different machine when it is used from this host.
  [[nodiscard]] bool trusts_refusal(slot index) const {
    return voters_.at(index).has_answered || voters_.at(index).has_refused;
  }
  /// Whether a refused connection to the member is still worth reporting. False if another call of `set_stopped` would
  /// change nothing.
  [[nodiscard]] bool wants_refusal(slot index) const {
    return !voters_.at(index).is_stopped && !voters_.at(index).has_refused_early;
  }
  [[nodiscard]] bool is_stopped(slot index) const { return voters_.at(index).is_stopped; }
  /// Records that a connection to the member was refused, regardless of `trusts_refusal`.
  void handle_closed_port(slot index) { voters_.at(index).has_closed_port = true; }
  /// Whether to ignore the member when deciding which side of a partition must leave the cluster. That is the case if
  /// its process has exited, or has probably exited while joining: it started after this participant, has never
  /// answered, and its port is closed. Without proof of its exit, the member still counts as a vote against serving
  /// until it is removed.
  [[nodiscard]] bool is_on_no_side(slot index) const;
  /// Whether `update` has reported the member as silenced (certain to have stopped serving), and that report is still
  /// valid.
  [[nodiscard]] bool is_silenced(slot index) const { return voters_.at(index).is_silenced; }

  /// Whether this participant is established, that is, no longer a newcomer; see `voter::is_established`.
  [[nodiscard]] bool is_self_established() const noexcept { return is_self_established_; }
  /// Records that the member has reported itself as established.
  void set_says_established(slot index) { voters_.at(index).says_established = true; }

  [[nodiscard]] vote_ledger& votes() noexcept { return votes_; }
  /// Whether this participant may vote, in its answer to `asker`, that `asker` may keep serving.
  [[nodiscard]] bool may_support(const member& asker, instant now) const;
  /// The number of members to pass as `options::former_size` when this process rejoins as a new incarnation.
  [[nodiscard]] std::size_t size_to_remember() const;

  struct vote_request {
    std::uint64_t sequence{0};
    instant sent_at;
    bool is_ping{false};                               ///< false for a `hello`, which carries no `statements`
    bool is_partial{false};                            ///< some `statements` did not fit into the ping
    std::vector<vote_ledger::statement> statements{};  ///< what the ping says about other members
  };
  /// The members to ask for their vote now. Call `record_request` for each.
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
    std::vector<slot> to_probe;  ///< members to probe again, to confirm an early refusal; see `set_stopped`
  };
  /// Returns the changes since the last call.
  [[nodiscard]] changes update(instant now);
  /// Returns the time at which this participant will stop serving if it gets no more messages, or `now` if it is not
  /// serving.
  [[nodiscard]] instant serves_until(instant now) const;
  /// The time until which at least `count` other members support this participant. `count` must be above zero.
  [[nodiscard]] instant supported_until(std::size_t count) const;
  /// When to call `due` and `update` again. Always later than the `now` of the last `update`.
  [[nodiscard]] instant next_deadline() const noexcept { return next_deadline_; }

 private:
  struct voter {
    member_ptr member;
    instant added_at;
    /// A member is a *newcomer* at first. It becomes *established* when the cluster has been stable for
    /// `majority_delay_` (see `established_at`). While this participant is a newcomer itself, it also regards members
    /// that started at least `head_start_min_` before it as established.
    bool is_established{false};
    bool says_established{false};
    bool has_answered{false};
    bool has_refused{false};  ///< `set_stopped` was called since the member last became reachable
    bool has_closed_port{false};
    bool is_stopped{false};
    bool is_silenced{false};  ///< already reported to the driver as silenced
    std::vector<vote_request> unanswered;
    instant due_at{instant::min()};        ///< when to ask for its vote again
    instant supported_at{instant::min()};  ///< send time of the latest ping that it answered with support
    /// A connection was refused too soon after `add` to prove that the member has exited; see `set_stopped`.
    bool has_refused_early{false};
    std::optional<instant> unreachable_since;
  };
  /// An established member that was removed while this participant had no majority. It may still be alive on the other
  /// side of a split, so it counts as a vote against this participant. It stops counting when this participant has a
  /// majority despite that vote, or has outvoted the member (see `vote_ledger`).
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
  /// Whether enough members agree. `is_backed_by_established` is always enough. Otherwise a majority is required in
  /// both `voter_set`s, with `own_tie_break` for ties. If no established member is known, all members must agree.
  template <typename Agrees>
  [[nodiscard]] bool is_majority(const Agrees& agrees) const;
  /// Whether the members that agree and report themselves as established outnumber all members that disagree. Always
  /// false once this participant is established itself.
  template <typename Agrees>
  [[nodiscard]] bool is_backed_by_established(const Agrees& agrees) const;
  /// Whether this participant is established itself, or knows an established member.
  [[nodiscard]] bool knows_established() const;
  /// Whether a majority has answered, with support, pings that were sent at or after `since`.
  [[nodiscard]] bool has_majority(instant since) const;
  /// Returns the rule for a tied vote. A newcomer always loses a tie, because its member table may be incomplete.
  [[nodiscard]] tie_break own_tie_break() const noexcept {
    return is_self_established_ ? tie_break::lowest_address_wins : tie_break::loses;
  }
  [[nodiscard]] duration retry_interval() const noexcept { return lease_ / 20; }
  /// Clears `former_size_` once enough members answer, and marks all members as established after a stable period.
  void end_waiting_periods(instant now);
  /// When the present members become established, if none joins or fails until then.
  [[nodiscard]] instant established_at() const;
  /// Marks an unreachable member as silenced if it has certainly stopped serving. Returns true if this call marked it.
  [[nodiscard]] bool try_silence(voter& voter, instant now);
  /// The next time after `now` at which a vote expires.
  [[nodiscard]] instant next_expiry(instant now) const;
  void update_deadline(instant now);

  duration majority_delay_;
  duration lease_;
  std::string own_address_;
  incarnation own_incarnation_;
  duration head_start_min_;       // a member that started this long before us counts as established
  bool may_have_majority_;        // false from a rejoin until the first `add`, so that we do not serve alone
  std::map<slot, voter> voters_;  // all members except this participant
  std::vector<absent_voter> absent_voters_;
  bool is_self_established_{false};  // this participant has seen a stable period of `majority_delay_`
  instant stable_since_;             // since this time all members have supported this participant
  bool serves_{true};
  // The size of the cluster before this process rejoined. Until it has found that cluster again and resets this to 0,
  // the participant neither serves nor supports others.
  std::size_t former_size_;
  vote_ledger votes_;
  instant next_deadline_{instant::min()};
};

}  // namespace muster::membership
