#include "muster/membership/vote_tracker.hpp"

#include <algorithm>
#include <string_view>

namespace muster::membership {

vote_tracker::voter_view vote_tracker::entry::view_of(const entry& other) const {
  const auto found = views.find(other.member->key);
  return found == views.end() ? voter_view{} : found->second;
}

// --- changes of the member table ---

void vote_tracker::add(const member_ptr& member, instant now) {
  forget(member->key);
  for (auto& [key, other] : members_) {
    // A new member with the same name or address proves that the earlier one has stopped. But two machines may have the
    // same address, so an address is proof only if the earlier member has answered us there.
    const bool is_replaced =
        other.member->name == member->name || (other.met_at && other.member->address == member->address);
    if (is_replaced && other.member->incarnation < member->incarnation) set_stopped(*other.member, now);
  }
  entry& added = members_[member->key];
  added.member = member;
  added.added_at = now;
  added.reachable_since = now;
}

void vote_tracker::end_unreachable_period(entry& entry, instant now) const {
  // If the member was unreachable for `lease_` or longer, do not vote for it until our vote against it has expired,
  // because other members may still count that vote. After a shorter time, they cannot have counted such a vote.
  if (entry.unreachable_since && *entry.unreachable_since + lease_ <= now) {
    entry.support_withheld_until = now + long_lease();
  }
  entry.unreachable_since.reset();
  ++entry.revision;
}

void vote_tracker::set_unreachable(const member& member, instant now) {
  entry& unreachable = members_.at(member.key);
  end_unreachable_period(unreachable, now);  // the member may be unreachable already; then a new period starts
  unreachable.unreachable_since = now;
}

void vote_tracker::set_reachable(const member& member, instant now) {
  entry& reachable = members_.at(member.key);
  end_unreachable_period(reachable, now);
  reachable.reachable_since = now;
  reachable.stopped_at.reset();
  reachable.is_silenced = false;
}

void vote_tracker::set_stopped(const member& member, instant now) {
  entry& stopped = members_.at(member.key);
  stopped.stopped_at = stopped.stopped_at.value_or(now);
}

void vote_tracker::set_removed(const member& member, instant now) {
  entry& removed = members_.at(member.key);
  removed.removed_at = now;
  ++removed.revision;
}

void vote_tracker::forget(std::uint64_t key) {
  if (members_.erase(key) == 0) return;
  for (auto& [voter_key, voter] : members_) voter.views.erase(key);
}

// --- messages ---

std::vector<vote_tracker::statement> vote_tracker::statements_for(const member& receiver, instant now) const {
  using fact = statement::fact;
  const entry& voter = members_.at(receiver.key);
  std::vector<statement> out;
  for (const auto& [key, other] : members_) {
    if (&other == &voter) continue;
    const voter_view view = voter.view_of(other);
    const bool has_never_confirmed = view.revision == 0;
    if (other.removed_at) {
      if (!other.stopped_at && voter.added_at <= *other.removed_at && view.revision != other.revision) {
        out.push_back({other.member, fact::removed, /*with_address=*/false, other.revision});
      }
    } else if (other.unreachable_since) {
      // Report `other` as unreachable, but wait for `lease_` if the receiver has only just become reachable. The two
      // may have been on the same side of a partition, and our report would make the receiver wrongly mark `other` as
      // unreachable. The wait lets us compare member tables first.
      if (voter.reachable_since <= *other.unreachable_since || voter.reachable_since + lease_ <= now) {
        out.push_back({other.member, fact::unreachable, /*with_address=*/has_never_confirmed, other.revision});
      }
    } else if (has_never_confirmed) {
      out.push_back({other.member, fact::exists, /*with_address=*/true, other.revision});
    }
  }
  std::ranges::sort(out, {}, [&](const statement& statement) {
    return std::pair{voter.view_of(members_.at(statement.subject->key)).stated_at, statement.subject->key};
  });
  return out;
}

void vote_tracker::record_sent(const member& to, instant now) { members_.at(to.key).last_sent_at = now; }

void vote_tracker::handle_ping(const member& from, std::span<const std::uint64_t> mentioned) {
  entry& sender = members_.at(from.key);
  sender.has_pinged_us = true;
  for (const std::uint64_t key : mentioned) {
    if (members_.contains(key)) sender.views[key].knows = true;
  }
}

void vote_tracker::handle_confirmation(const member& from, std::span<const statement> statements, instant sent_at,
                                       instant now) {
  entry& voter = members_.at(from.key);
  voter.met_at = voter.met_at.value_or(now);
  for (const statement& statement : statements) {
    // Ignore the confirmation if the member that it is about has changed state since we sent the ping. For example, the
    // answer itself may have carried newer gossip about that member.
    const auto subject = members_.find(statement.subject->key);
    if (subject == members_.end() || subject->second.revision != statement.revision) continue;
    voter_view& view = voter.views[statement.subject->key];
    if (view.revision != statement.revision) view.first_confirmed_at = now;
    view.revision = statement.revision;
    view.stated_at = std::max(view.stated_at, sent_at);
    view.knows = statement.kind != statement::fact::removed;
    if (statement.kind == statement::fact::removed) {
      if (view.excludes_until < now) view.excludes_from = now + long_lease();
      view.excludes_until = instant_never;
    } else if (statement.kind == statement::fact::unreachable && view.first_confirmed_at + long_lease() <= sent_at) {
      if (view.excludes_until < now) view.excludes_from = now;
      view.excludes_until = std::max(view.excludes_until, sent_at + lease_);
    }
  }
}

void vote_tracker::handle_support(const member& from, instant sent_at) {
  entry& voter = members_.at(from.key);
  voter.supports_until = std::max(voter.supports_until, sent_at + lease_);
}

bool vote_tracker::must_withhold_support(const member& from, instant now) const {
  return now <= members_.at(from.key).support_withheld_until;
}

// --- decisions ---

template <typename Agrees>
bool vote_tracker::outvotes(const entry& rival, instant now, const Agrees& agrees) const {
  // Votes for us minus votes against us. It starts at 0, because we and the rival each vote for ourselves.
  int lead = 0;
  std::string_view lowest_address = std::min(own_address_, rival.member->address);
  bool lowest_is_in_favour = lowest_address == own_address_;
  for (const auto& [key, voter] : members_) {
    if (&voter == &rival) continue;
    const bool is_in_favour = agrees(voter, voter.stopped_at.value_or(now));
    // Skip a voter whose process has exited, or that has left. But if its last vote was against us, keep counting that
    // vote until it expires, because `rival` may still rely on it.
    if (voter.stopped_at && (is_in_favour || *voter.stopped_at + long_lease() < now)) continue;
    // Count votes so that we and `rival` cannot both win:
    // - A vote for us counts only if `rival` certainly knows the voter, and so counts that vote against itself.
    // - A vote against us is skipped if we added the voter after our last message to `rival`. Then `rival` cannot know
    //   that we know the voter, so it skips that vote too.
    if (is_in_favour ? voter.removed_at || !rival.view_of(voter).knows : rival.last_sent_at < voter.added_at) continue;
    lead += is_in_favour ? 1 : -1;
    if (voter.member->address.compare(lowest_address) < 0) {
      lowest_address = voter.member->address;
      lowest_is_in_favour = is_in_favour;
    }
  }
  return lead > 0 || (lead == 0 && lowest_is_in_favour);
}

bool vote_tracker::is_supported_against(const entry& rival, instant now) const {
  // No count is needed if the member `rival` cannot have decided to take over our work: it has never pinged us, or we
  // added it less than `lease_` ago, or its vote for us is still valid.
  if (!rival.has_pinged_us || now <= rival.added_at + lease_ || now <= rival.supports_until) return true;
  return outvotes(rival, now, [](const entry& voter, instant time) { return time <= voter.supports_until; });
}

bool vote_tracker::is_excluded(const entry& rival, instant now) const {
  return outvotes(rival, now, [&](const entry& voter, instant time) {
    const voter_view view = voter.view_of(rival);
    return view.excludes_from <= time && time <= view.excludes_until;
  });
}

bool vote_tracker::try_silence(const member& member, instant now) {
  entry& rival = members_.at(member.key);
  const bool has_waited =
      rival.unreachable_since && rival.met_at && std::max(*rival.unreachable_since, *rival.met_at) + 2 * lease_ <= now;
  if (has_waited && is_excluded(rival, now)) rival.is_silenced = true;
  return rival.is_silenced;
}

bool vote_tracker::allows_serving(instant now) const {
  return std::ranges::all_of(members_, [&](const auto& item) {
    const entry& rival = item.second;
    return rival.stopped_at || (is_supported_against(rival, now) && (!rival.is_silenced || is_excluded(rival, now)));
  });
}

bool vote_tracker::is_removal_confirmed(const entry& removed, instant now) const {
  if (now <= *removed.removed_at + long_lease()) return false;
  return std::ranges::all_of(members_, [&](const auto& item) {
    const entry& voter = item.second;
    if (voter.stopped_at) return *voter.stopped_at + long_lease() < now;
    if (voter.removed_at || *removed.removed_at < voter.added_at) return true;
    const voter_view view = voter.view_of(removed);
    return view.revision == removed.revision && view.excludes_from <= now;
  });
}

bool vote_tracker::settle_removals(instant now) {
  std::vector<std::uint64_t> expired;
  std::vector<std::uint64_t> maybe_running;
  for (const auto& [key, member] : members_) {
    if (member.removed_at && !member.stopped_at) maybe_running.push_back(key);
    if (member.removed_at && member.stopped_at && *member.stopped_at + long_lease() < now) expired.push_back(key);
  }
  for (const std::uint64_t key : expired) forget(key);

  // Forget the removed members that may still be running either all together or not at all, because they may vote for
  // each other.
  const auto is_confirmed = [&](std::uint64_t key) { return is_removal_confirmed(members_.at(key), now); };
  const auto is_outvoted = [&](std::uint64_t key) {
    const entry& removed = members_.at(key);
    return (!removed.has_pinged_us && !removed.is_silenced) || is_excluded(removed, now);
  };
  if (!std::ranges::all_of(maybe_running, is_confirmed)) return true;
  if (!std::ranges::all_of(maybe_running, is_outvoted)) return false;
  for (const std::uint64_t key : maybe_running) {
    if (const entry& removed = members_.at(key); removed.met_at && is_excluded(removed, now)) {
      outvoted_.push_back(removed.member);
    }
  }
  for (const std::uint64_t key : maybe_running) forget(key);
  return true;
}

instant vote_tracker::next_expiry(instant now) const {
  instant next = instant_never;
  const auto consider = [&](instant last_valid) {
    if (now <= last_valid && last_valid < next) next = last_valid + duration{1};
  };
  for (const auto& [key, member] : members_) {
    consider(member.added_at + lease_);
    consider(member.supports_until);
    if (!member.is_silenced) continue;
    for (const auto& [voter_key, voter] : members_) consider(voter.view_of(member).excludes_until);
  }
  return next;
}

}  // namespace muster::membership
