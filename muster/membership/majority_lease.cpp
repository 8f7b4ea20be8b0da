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
      newcomer_time_{options.removal_timeout + options.majority_delay},
      may_have_majority_{options.has_just_started},
      stable_since_{now},
      former_size_{options.former_size},
      votes_{options.address, lease_} {}

// --- majority ---

bool majority_lease::started_long_before_us(const member& member) const noexcept {
  constexpr unsigned random_bits = 20;  // see make_incarnation
  const auto window_ms = std::chrono::duration_cast<std::chrono::milliseconds>(newcomer_time_).count();
  return (member.incarnation.value() >> random_bits) + static_cast<std::uint64_t>(window_ms) <=
         own_incarnation_.value() >> random_bits;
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
    // While this participant is a newcomer, it cannot tell whether a member that does not agree is established. So that
    // member counts as a vote against.
    const bool is_in_favour = agrees(entry);
    if (!entry.is_stopped &&
        (electorate == voter_set::all || entry.is_established || (!is_self_established_ && !is_in_favour))) {
      count_vote(entry.member->address, is_in_favour);
    }
  }
  for (const absent_voter& absentee : absent_) {
    count_vote(absentee.address, false);
  }
  return votes_for > votes_against ||
         (votes_for == votes_against && lowest_is_in_favour && tie_rule == tie_break::lowest_address_wins);
}

template <typename Agrees>
bool majority_lease::is_majority(const Agrees& agrees) const {
  // Members that join during a split must not turn the smaller side into a majority. So for a while after members have
  // joined, two majorities are required: one among the established members, which were there before, and one among all
  // members (Ongaro, Ousterhout, USENIX ATC 2014, section 6). A newcomer that knows no established member, for example
  // when all start together, needs every vote.
  if (knows_established()) {
    return is_majority(voter_set::established, agrees, own_tie_break()) &&
           is_majority(voter_set::all, agrees, own_tie_break());
  }
  return absent_.empty() && std::ranges::all_of(voters_, [&](const auto& entry) {
           return entry.second.is_stopped || agrees(entry.second);
         });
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
  // support as proof that it has found the majority, so a member of a minority gives none.
  const auto is_reachable = [](const voter& voter) { return !voter.lost_at; };
  return former_size_ == 0 && is_majority(voter_set::all, is_reachable, tie_break::lowest_address_wins) &&
         !votes_.must_withhold_support(asker, now);
}

std::size_t majority_lease::size_to_remember() const {
  const auto running_count = std::ranges::count_if(voters_, [](const auto& entry) { return !entry.second.is_stopped; });
  return std::max(former_size_, 1 + static_cast<std::size_t>(running_count) + absent_.size());
}

// --- members ---

void majority_lease::add(slot index, const member_ptr& member, instant now) {
  const auto matches = [&](const absent_voter& absentee) {
    return absentee.name == member->name || absentee.address == member->address;
  };
  // When a lone participant meets a member, either may be the newcomer, so the participant is no longer established.
  is_self_established_ = is_self_established_ && !voters_.empty();
  std::erase_if(absent_, matches);  // an absent member has ended if its name or address is reused
  votes_.add(member, now);
  // In a count of `votes_` against another member, the new member's vote can be in our favour only once that other
  // member knows the new one. Our pings name the new member, so ping all soon.
  for (auto& [other, peer] : voters_) peer.due_at = std::min(peer.due_at, now + retry_interval());
  voter& voter = voters_[index];
  voter = {};
  voter.member = member;
  voter.added_at = now;
  voter.is_established = !is_self_established_ && started_long_before_us(*member);
  // A new member is assumed to give support for a third of a lease, which leaves time for its first answer.
  voter.supported_at = now - lease_ * 2 / 3;
  stable_since_ = now;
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
    absent_.push_back({removed.member->name, removed.member->address});
  }
  if (has_left) votes_.set_stopped(*removed.member, now);
  votes_.set_removed(*removed.member, now);
  voters_.erase(found);
}

void majority_lease::set_unreachable(slot index, instant now) {
  voter& voter = voters_.at(index);
  if (voter.added_at == now) {
    voter.supported_at = instant::min();  // it was added as unreachable
  }
  voter.lost_at = now;
  votes_.set_unreachable(*voter.member, now);
  voter.is_silenced = false;
  // Ping the others immediately, so that they stop supporting the unreachable member.
  for (auto& [other, peer] : voters_) {
    peer.due_at = now;
  }
}

void majority_lease::set_reachable(slot index, instant now) {
  voter& voter = voters_.at(index);
  voter.lost_at.reset();
  voter.is_silenced = false;
  voter.is_stopped = false;
  voter.due_at = now;
  votes_.set_reachable(*voter.member, now);
}

void majority_lease::set_stopped(slot index, instant now) {
  voter& voter = voters_.at(index);
  voter.is_stopped = voter.is_stopped || voter.added_at + lease_ <= now;
  if (voter.is_stopped) votes_.set_stopped(*voter.member, now);
}

// --- vote requests ---

std::vector<majority_lease::slot> majority_lease::due(instant now) const {
  std::vector<slot> out;
  for (const auto& [index, entry] : voters_) {
    if (!entry.lost_at && !entry.is_stopped && entry.due_at <= now) out.push_back(index);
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

void majority_lease::settle(instant now) {
  // A member that rejoins (`former_size_` is not 0) waits for support and gives none. If all members rejoin, they would
  // wait forever. So the wait also ends when more than half of the former number of members have met.
  const auto is_responding = [](const auto& entry) { return entry.second.has_answered && !entry.second.lost_at; };
  if (former_size_ != 0 &&
      1 + static_cast<std::size_t>(std::ranges::count_if(voters_, is_responding)) > former_size_ / 2) {
    former_size_ = 0;
  }
  const bool is_stable =
      absent_.empty() && std::ranges::all_of(voters_, [&](const auto& item) {
        return item.second.is_stopped || (!item.second.lost_at && item.second.supported_at >= now - lease_);
      });
  if (!is_stable) {
    stable_since_ = now;
  } else if (stable_since_ + majority_delay_ <= now) {
    is_self_established_ = true;
    for (auto& [index, peer] : voters_) {
      peer.is_established = true;
    }
  }
}

bool majority_lease::try_silence(voter& voter, instant now) {
  if (!voter.lost_at || voter.is_silenced) return false;
  voter.is_silenced = voter.is_stopped || (serves_ && votes_.try_silence(*voter.member, now));
  return voter.is_silenced;
}

majority_lease::changes majority_lease::update(instant now) {
  settle(now);
  const bool is_in_majority = has_majority(now - lease_);
  changes out;
  out.must_rejoin = !votes_.settle_removals(now) && is_in_majority;
  if (const bool serves = is_in_majority && votes_.allows_serving(now); serves != serves_) {
    serves_ = serves;
    out.serves = serves;
    for (auto& [index, entry] : voters_) {
      // Whenever `serves` changes, the driver forgets which members are *silenced* (have certainly stopped serving).
      entry.is_silenced = false;
      if (!serves) entry.due_at = now;
    }
  }
  for (auto& [index, entry] : voters_) {
    if (try_silence(entry, now)) out.silenced.push_back(index);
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
  const duration step = retry_interval();
  for (const auto& [index, entry] : voters_) {
    if (entry.is_stopped) continue;
    if (!entry.lost_at) {
      consider(entry.due_at <= now ? now + step : entry.due_at);
    } else if (!entry.is_silenced && serves_) {
      consider(std::max(*entry.lost_at + majority_delay_, now + step));
    }
  }
  if (!voters_.empty() && (!is_self_established_ || std::ranges::any_of(voters_, [](const auto& entry) {
        return !entry.second.is_established;
      }))) {
    consider(std::max(stable_since_ + majority_delay_, now + step));
  }
}

}  // namespace muster::membership
