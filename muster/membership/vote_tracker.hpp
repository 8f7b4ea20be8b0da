#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/membership/member.hpp"

namespace muster::membership {

/// With `options::keep_majority`: decides by votes who may *serve*, that is, do work that only one side of a partition
/// may do. Members vote in their answers to pings, and a vote is valid for a time span called a *lease*. A voter
/// *supports* a member that it considers reachable, and *excludes* one that it has confirmed as unreachable or removed.
///
/// Every other member is a *rival* of this participant (the local member), and we keep one count of votes per rival. To
/// *silence* a rival is to conclude that the rival has stopped serving. We may do so only while the voters that exclude
/// the rival win our count. The rival may serve only while the voters that support it win its own count. We and the
/// rival cannot both win, even if our member tables differ; docs/internals/protocols/membership.md has the proof.
///
/// The side with more votes wins a count; `outvotes` decides whose votes count. In a tie, the voter with the lowest
/// address decides.
///
/// Internal to this directory. The clock behind `now` must keep running while the process is paused, so that votes
/// expire.
class vote_tracker {
 public:
  /// A fact that our ping tells a voter about a third member, the subject. The voter confirms it by answering.
  struct statement {
    enum class fact : std::uint8_t { exists, unreachable, removed };

    member_ptr subject;
    fact kind{};
    bool with_address{false};   ///< include the subject's address, because the voter may not know it yet
    std::uint64_t revision{0};  ///< detects whether the subject's state has changed since; see `entry::revision`
  };

  vote_tracker(std::string own_address, duration lease) : own_address_{std::move(own_address)}, lease_{lease} {}

  // --- changes of the member table ---

  void add(const member_ptr& member, instant now);
  void set_unreachable(const member& member, instant now);
  void set_reachable(const member& member, instant now);
  /// Records that the member's process has certainly exited, or that the member has left.
  void set_stopped(const member& member, instant now);
  /// Records that the member was removed from the cluster. It may still be running, so we keep counting votes against
  /// it until the other members have confirmed the removal.
  void set_removed(const member& member, instant now);

  // --- messages ---

  /// Returns the facts about other members that the next ping asks `receiver` to confirm, least recently confirmed
  /// first.
  [[nodiscard]] std::vector<statement> statements_for(const member& receiver, instant now) const;
  /// Records that a message that can carry gossip was sent to `to`, which may therefore know every member now in our
  /// table. Until the next such message, it cannot know that we have added further members. So our count against `to`
  /// ignores their votes against us.
  void record_sent(const member& to, instant now);
  /// Records that `from` has pinged us, and that it knows the current members that its ping names. `mentioned` holds
  /// their keys.
  void handle_ping(const member& from, std::span<const std::uint64_t> mentioned);
  /// Records that `from` has confirmed these statements by answering the ping that carried them. The caller must first
  /// apply the gossip in that answer to the member table.
  void handle_confirmation(const member& from, std::span<const statement> statements, instant sent_at, instant now);
  void handle_support(const member& from, instant sent_at);
  /// Whether we must not vote for `from` yet. We voted against it while it was unreachable, and a third member may
  /// still be counting that vote.
  [[nodiscard]] bool must_withhold_support(const member& from, instant now) const;

  // --- decisions ---

  [[nodiscard]] bool has_silenced(const member& member) const { return members_.at(member.key).is_silenced; }
  /// Marks an unreachable member as silenced (certain to have stopped serving) if the votes prove that. Returns whether
  /// the member is silenced. It stays silenced until it is reachable again.
  [[nodiscard]] bool try_silence(const member& member, instant now);
  /// Whether the votes allow this process to keep doing majority-only work. That requires two things:
  /// - no other member can have concluded that it may take over this process's work;
  /// - no member whose work this process may take over can still get enough votes to continue.
  [[nodiscard]] bool allows_serving(instant now) const;
  /// Forgets the removed members that can no longer affect a vote. Returns false if the votes can never prove that some
  /// removed member has stopped serving.
  [[nodiscard]] bool settle_removals(instant now);
  /// Returns and clears the list of removed members that can no longer get enough votes to serve. `settle_removals`
  /// fills that list.
  [[nodiscard]] std::vector<member_ptr> take_outvoted() { return std::exchange(outvoted_, {}); }
  /// The next time after `now` at which `allows_serving` may turn false.
  [[nodiscard]] instant next_expiry(instant now) const;

 private:
  /// What we know about a voter's opinion of one other member.
  struct voter_view {
    bool knows{false};                  ///< the voter has the other member in its table
    instant stated_at{instant::min()};  ///< when we sent the latest statement that the voter confirmed
    std::uint64_t revision{0};          ///< the other member's `entry::revision` that the voter last confirmed
    instant first_confirmed_at;         ///< when the voter first confirmed this revision
    /// From this time until `excludes_until`, the voter is known not to vote for the other member.
    instant excludes_from{instant_never};
    instant excludes_until{instant::min()};
  };
  struct entry {
    member_ptr member;
    std::uint64_t revision{1};  ///< rises when the member's state changes, so that stale confirmations are ignored
    instant added_at;
    instant reachable_since;
    std::optional<instant> unreachable_since;
    std::optional<instant> stopped_at;
    std::optional<instant> removed_at;
    std::optional<instant> met_at;  ///< when this member first answered our ping, which proves that it knows us
    /// Whether this member has ever pinged us. If not, it cannot conclude that it may take over our work.
    bool has_pinged_us{false};
    bool is_silenced{false};
    instant last_sent_at{instant::min()};
    instant supports_until{instant::min()};  ///< when this member's vote for us expires
    instant support_withheld_until{instant::min()};
    std::map<std::uint64_t, voter_view> views;  ///< what this member knows of each other member, by `member::key`

    [[nodiscard]] voter_view view_of(const entry& other) const;
  };

  /// The lifetime of a vote, plus a margin for clock drift between members.
  [[nodiscard]] duration long_lease() const noexcept { return lease_ * 21 / 20; }
  void end_unreachable_period(entry& entry, instant now) const;
  /// Whether the voters on our side outvote those on the side of the member `rival`. `agrees(voter, time)` says if the
  /// voter is on our side at `time`.
  template <typename Agrees>
  [[nodiscard]] bool outvotes(const entry& rival, instant now, const Agrees& agrees) const;
  [[nodiscard]] bool is_supported_against(const entry& rival, instant now) const;
  [[nodiscard]] bool is_excluded(const entry& rival, instant now) const;
  [[nodiscard]] bool is_removal_confirmed(const entry& removed, instant now) const;
  void forget(std::uint64_t key);

  std::string own_address_;
  duration lease_;
  std::map<std::uint64_t, entry> members_;  // by `member::key`; all members except this participant
  std::vector<member_ptr> outvoted_;
};

}  // namespace muster::membership
