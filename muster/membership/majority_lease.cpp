#include "muster/membership/majority_lease.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace muster::membership {

majority_lease::majority_lease(const options& options, instant now)
    : majority_delay_{options.majority_delay},
      lease_{options.majority_delay / 2},
      own_address_{options.address},
      own_incarnation_{options.incarnation},
      head_start_min_{options.removal_timeout + options.majority_delay},
      may_have_majority_{options.has_just_started},
      stable_since_{now},
      former_size_{options.former_size},
      votes_{options.address, lease_} {}

// --- majority ---

bool majority_lease::started_long_before_us(const member& member) const noexcept {
  const auto head_start_ms = std::chrono::duration_cast<std::chrono::milliseconds>(head_start_min_).count();
  return wall_clock_ms_of(member.incarnation) + static_cast<std::uint64_t>(head_start_ms) <=
         wall_clock_ms_of(own_incarnation_);
}

template <typename Agrees>
bool majority_lease::is_majority(voter_set electorate, const Agrees& agrees, tie_break tie_rule) const {
  std::size_t votes_for = 1;
  std::size_t votes_against = 0;
  std::string_view lowest = own_address_;
  bool lowest_is_in_favour = true;
  const auto count_vote = [&](std::string_view address, bool is_in_favour) {
    ++(is_in_favour ? votes_for : votes_against);
    if (address < lowest) {
      lowest = address;
      lowest_is_in_favour = is_in_favour;
    }
  };
  for (const auto& [index, entry] : voters_) {
    // If this process is not established yet, count every member that disagrees, even if `electorate` is only the
    // established members. Such a process cannot be sure which members those are.
    const bool is_in_favour = agrees(entry);
    if (!entry.is_stopped &&
        (electorate == voter_set::all || entry.is_established || (!is_self_established_ && !is_in_favour))) {
      count_vote(entry.member->address, is_in_favour);
    }
  }
  for (const absent_voter& absentee : absent_voters_) {
    count_vote(absentee.address, false);
  }
  const bool wins_tie =
      tie_rule == tie_break::wins || (lowest_is_in_favour && tie_rule == tie_break::lowest_address_wins);
  return votes_for > votes_against || (votes_for == votes_against && wins_tie);
}

template <typename Agrees>
bool majority_lease::is_backed_by_established(const Agrees& agrees) const {
  if (is_self_established_) return false;
  // Leave out our own vote. Otherwise a new member on each side of an even split would give both sides a majority.
  std::size_t votes_for = 0;
  std::size_t votes_against = absent_voters_.size();
  for (const auto& [index, entry] : voters_) {
    if (entry.is_stopped) continue;
    if (!agrees(entry)) {
      ++votes_against;
    } else if (entry.says_established) {
      ++votes_for;
    }
  }
  return votes_for > votes_against;
}

template <typename Agrees>
bool majority_lease::is_majority(const Agrees& agrees) const {
  if (is_backed_by_established(agrees)) return true;
  // Members that join during a split must not turn the smaller side into a majority. So for a while after members have
  // joined, two majorities are required: one among the established members, which were there before, and one among all
  // members (like Raft's joint consensus: Ongaro, Ousterhout, USENIX ATC 2014, section 6). If no member is known to be
  // established, for example when all start together, every vote is required.
  if (knows_established()) {
    // Let the established (long-standing) members win a tie if a newly joined member agrees with them. This matters
    // when a partition has split them in half, and the other half has been removed. The new member then keeps working,
    // because it counts its own vote too, but the established members on its side would stay tied forever.
    const bool follows_newcomer =
        is_self_established_ && !absent_voters_.empty() && std::ranges::any_of(voters_, [&](const auto& entry) {
          return !entry.second.is_established && entry.second.has_answered && agrees(entry.second);
        });
    return is_majority(voter_set::established, agrees, follows_newcomer ? tie_break::wins : own_tie_break()) &&
           is_majority(voter_set::all, agrees, own_tie_break());
  }
  // If long-standing members were removed but may still be running, the members that have answered must outnumber them.
  // This covers members that were removed before this process met them, which `vote_tracker` can never prove to have
  // stopped.
  const auto answering_count = std::ranges::count_if(
      voters_, [](const auto& entry) { return entry.second.has_answered && !entry.second.is_stopped; });
  if (!absent_voters_.empty() && std::cmp_less_equal(answering_count, absent_voters_.size())) return false;
  return std::ranges::all_of(voters_,
                             [&](const auto& entry) { return entry.second.is_stopped || agrees(entry.second); });
}

bool majority_lease::knows_established() const {
  return is_self_established_ ||
         std::ranges::any_of(voters_, [](const auto& entry) { return entry.second.is_established; });
}

bool majority_lease::has_majority(instant since) const {
  return may_have_majority_ && former_size_ == 0 &&
         is_majority([&](const voter& voter) { return voter.supported_at >= since; });
}

bool majority_lease::may_support(const member& asker, instant now) const {
  // To *support* a member is to vote that it may keep working (*serve*) during a split. A rejoining member takes
  // support as proof that it has found the majority. So this participant gives support only if a majority of the
  // members, itself included, is reachable from here.
  const auto is_reachable = [](const voter& voter) { return !voter.unreachable_since; };
  return former_size_ == 0 && is_majority(voter_set::all, is_reachable, tie_break::lowest_address_wins) &&
         !votes_.must_withhold_support(asker, now);
}

bool majority_lease::is_on_no_side(slot index) const {
  const voter& voter = voters_.at(index);
  return voter.is_stopped ||
         (voter.has_closed_port && !voter.has_answered && voter.member->incarnation > own_incarnation_);
}

std::size_t majority_lease::size_to_remember() const {
  const auto running_count =
      std::ranges::count_if(voters_, [&](const auto& entry) { return !is_on_no_side(entry.first); });
  return std::max(former_size_, 1 + static_cast<std::size_t>(running_count) + absent_voters_.size());
}

// --- members ---

void majority_lease::add(slot index, const member_ptr& member, instant now) {
  const auto matches = [&](const absent_voter& absentee) {
    return absentee.name == member->name || (absentee.has_answered && absentee.address == member->address);
  };
  // A process that was alone counts as newly joined again when it meets a member, because it cannot know which of the
  // two is joining the other's cluster.
  is_self_established_ = is_self_established_ && !voters_.empty();
  // Stop counting a removed member as a vote against us if the new member has taken its name, or the address at which
  // it used to answer. Either shows that the old incarnation has ended.
  std::erase_if(absent_voters_, matches);
  votes_.add(member, now);
  // Ping all members soon, so that they learn of the new member. Its vote counts for us in a conflict with another
  // member only once that member knows it; see `vote_tracker`.
  for (auto& [other, peer] : voters_) peer.due_at = std::min(peer.due_at, now + retry_interval());
  voter& voter = voters_[index];
  voter = {};
  voter.member = member;
  voter.added_at = now;
  voter.is_established = !is_self_established_ && started_long_before_us(*member);
  // Count the new member as voting for us until it has had time to answer a ping: for a third of `lease_`.
  voter.supported_at = now - lease_ * 2 / 3;
  may_have_majority_ = true;
}

void majority_lease::remove(slot index, bool has_left, instant now) {
  const auto found = voters_.find(index);
  const bool removed_by_majority =
      knows_established() ? has_majority(now - lease_)
                          : is_majority(
                                voter_set::all, [&](const voter& voter) { return voter.supported_at >= now - lease_; },
                                own_tie_break());
  const voter& removed = found->second;
  if (!has_left && !removed.is_stopped && removed.is_established && !removed_by_majority) {
    absent_voters_.push_back({removed.member->name, removed.member->address, removed.has_answered});
  }
  if (has_left) votes_.set_stopped(*removed.member, now);
  votes_.set_removed(*removed.member, now);
  voters_.erase(found);
}

void majority_lease::set_unreachable(slot index, instant now) {
  voter& voter = voters_.at(index);
  if (voter.added_at == now) {
    // The member is unreachable from the start, so cancel the provisional vote for us that `add` recorded.
    voter.supported_at = instant::min();
  }
  voter.unreachable_since = now;
  votes_.set_unreachable(*voter.member, now);
  voter.is_silenced = false;
  // Ping the other members immediately, so that they learn that this member is unreachable and stop voting for it.
  for (auto& [other, peer] : voters_) {
    peer.due_at = now;
  }
}

void majority_lease::set_reachable(slot index, instant now) {
  voter& voter = voters_.at(index);
  voter.unreachable_since.reset();
  voter.is_silenced = false;
  voter.is_stopped = voter.has_refused = voter.has_closed_port = false;
  voter.due_at = now;
  votes_.set_reachable(*voter.member, now);
}

void majority_lease::set_stopped(slot index, instant now) {
  voter& voter = voters_.at(index);
  voter.is_stopped = voter.is_stopped || voter.added_at + lease_ <= now;
  voter.has_refused = true;
  voter.has_refused_early = !voter.is_stopped;
  if (voter.is_stopped) votes_.set_stopped(*voter.member, now);
}

// --- vote requests ---

std::vector<majority_lease::slot> majority_lease::due(instant now) const {
  std::vector<slot> out;
  for (const auto& [index, entry] : voters_) {
    if (!entry.unreachable_since && !entry.is_stopped && entry.due_at <= now) out.push_back(index);
  }
  return out;
}

void majority_lease::record_request(slot index, vote_request request) {
  voter& voter = voters_.at(index);
  voter.due_at = request.sent_at + lease_ / 3;
  std::erase_if(voter.unanswered,
                [&](const vote_request& earlier) { return earlier.sent_at + lease_ < request.sent_at; });
  constexpr std::size_t unanswered_max = 16;
  if (voter.unanswered.size() == unanswered_max) voter.unanswered.erase(voter.unanswered.begin());
  voter.unanswered.push_back(std::move(request));
}

void majority_lease::handle_answer(slot from, std::uint64_t sequence, bool calls_us_unreachable, instant now) {
  const auto found = voters_.find(from);
  if (found == voters_.end()) return;
  voter& voter = found->second;
  const auto answered = std::ranges::find(voter.unanswered, sequence, &vote_request::sequence);
  if (answered == voter.unanswered.end()) return;
  voter.has_answered = true;
  if (answered->is_ping) votes_.handle_confirmation(*voter.member, answered->statements, answered->sent_at, now);
  if (!calls_us_unreachable) {
    voter.supported_at = std::max(voter.supported_at, answered->sent_at);
    votes_.handle_support(*voter.member, answered->sent_at);
    former_size_ = 0;
  }
  if (!answered->is_ping) voter.due_at = now;
  if (calls_us_unreachable || answered->is_partial) {
    voter.due_at = std::min(voter.due_at, answered->sent_at + retry_interval());
  }
  voter.unanswered.erase(answered);
}

// --- decisions ---

instant majority_lease::established_at() const {
  // Measure the stable period from the latest join of a current member. If departed members counted too, a series of
  // short-lived members would restart the period forever.
  instant since = stable_since_;
  for (const auto& [index, entry] : voters_) since = std::max(since, entry.added_at);
  return since + majority_delay_;
}

void majority_lease::end_waiting_periods(instant now) {
  // End the wait after a rejoin once this process reaches more than half as many members as its old cluster had
  // (`former_size_`), itself included. The wait normally ends with another member's vote. But a waiting member does not
  // vote, so if all members rejoined, they would wait for each other forever.
  const auto is_responding = [](const auto& entry) {
    return entry.second.has_answered && !entry.second.unreachable_since;
  };
  if (former_size_ != 0 &&
      1 + static_cast<std::size_t>(std::ranges::count_if(voters_, is_responding)) > former_size_ / 2) {
    former_size_ = 0;
  }
  if (!absent_voters_.empty() && has_majority(now - lease_)) absent_voters_.clear();
  const bool is_stable =
      absent_voters_.empty() && std::ranges::all_of(voters_, [&](const auto& item) {
        return item.second.is_stopped || (!item.second.unreachable_since && item.second.supported_at >= now - lease_);
      });
  if (!is_stable) {
    stable_since_ = now;
  } else if (established_at() <= now) {
    is_self_established_ = true;
    for (auto& [index, peer] : voters_) {
      peer.is_established = true;
    }
  }
}

bool majority_lease::try_silence(voter& voter, instant now) {
  if (!voter.unreachable_since || voter.is_silenced) return false;
  voter.is_silenced = voter.is_stopped || (serves_ && votes_.try_silence(*voter.member, now));
  return voter.is_silenced;
}

majority_lease::changes majority_lease::update(instant now) {
  end_waiting_periods(now);
  const bool is_in_majority = has_majority(now - lease_);
  changes out;
  out.must_rejoin = !votes_.settle_removals(now) && is_in_majority;
  for (const member_ptr& outvoted : votes_.take_outvoted()) {
    std::erase_if(absent_voters_, [&](const absent_voter& absentee) { return absentee.name == outvoted->name; });
  }
  if (const bool serves = is_in_majority && votes_.allows_serving(now); serves != serves_) {
    serves_ = serves;
    out.serves = serves;
    for (auto& [index, entry] : voters_) {
      // Report again which members' work may be taken over, because the caller forgets these reports whenever `serves`
      // changes.
      entry.is_silenced = false;
      if (!serves) entry.due_at = now;
    }
  }
  for (auto& [index, entry] : voters_) {
    if (try_silence(entry, now)) out.silenced.push_back(index);
    if (entry.added_at + lease_ <= now && std::exchange(entry.has_refused_early, false)) out.to_probe.push_back(index);
  }
  update_deadline(now);
  return out;
}

instant majority_lease::serves_until(instant now) const {
  instant time = now;
  while (time != instant_never && has_majority(time - lease_) && votes_.allows_serving(time)) time = next_expiry(time);
  return time;
}

instant majority_lease::supported_until(std::size_t count) const {
  std::vector<instant> times;
  for (const auto& [index, entry] : voters_) {
    if (entry.has_answered) times.push_back(entry.supported_at);
  }
  if (times.size() < count) return instant::min();
  std::ranges::sort(times, std::greater{});
  return times[count - 1] + lease_;
}

instant majority_lease::next_expiry(instant now) const {
  instant next = votes_.next_expiry(now);
  for (const auto& [index, entry] : voters_) {
    if (entry.is_stopped || entry.supported_at < now - lease_) continue;
    next = std::min(next, entry.supported_at + lease_ + duration{1});
  }
  return next;
}

void majority_lease::update_deadline(instant now) {
  next_deadline_ = next_expiry(now);
  const auto consider = [&](instant time) {
    if (time > now) next_deadline_ = std::min(next_deadline_, time);
  };
  const duration retry_delay = retry_interval();
  for (const auto& [index, entry] : voters_) {
    if (entry.is_stopped) continue;
    if (entry.has_refused_early) consider(entry.added_at + lease_);
    if (!entry.unreachable_since) {
      consider(entry.due_at <= now ? now + retry_delay : entry.due_at);
    } else if (!entry.is_silenced && serves_) {
      consider(std::max(*entry.unreachable_since + majority_delay_, now + retry_delay));
    }
  }
  if (!voters_.empty() && (!is_self_established_ || std::ranges::any_of(voters_, [](const auto& entry) {
        return !entry.second.is_established;
      }))) {
    consider(std::max(established_at(), now + retry_delay));
  }
}

}  // namespace muster::membership
