// Merges claims into the member table. A *claim* says that a member is alive, suspect, unreachable or gone for good
// (a *final* claim). It arrives as recent gossip (*updates*), in a copy of a peer's table, or from the member itself.
#include <algorithm>
#include <limits>
#include <utility>

#include "muster/membership/jitter.hpp"
#include "muster/membership/member_pool.hpp"
#include "muster/membership/protocol.hpp"

namespace muster::membership {

namespace {

/// Returns true if the left member wins a conflict with `right` over a name or an address. The higher incarnation wins,
/// and then the greater name, so every process gets the same result.
bool is_later(incarnation left, std::string_view left_name, const member& right) {
  return left != right.incarnation ? left > right.incarnation : left_name > right.name;
}

}  // namespace

participant::protocol::merge_result participant::protocol::merge_claims(std::span<const claim> claims,
                                                                        claim_source source) {
  merge_result merged;
  table_.prefetch(claims);
  for (const claim& claim : claims) {
    merged |= merge_claim(claim, source);
    if (phase_ == phase::ended) break;
  }
  return merged;
}

participant::protocol::merge_result participant::protocol::merge_claim(const claim& claim, claim_source source) {
  if (claim.name == self_->name && claim.incarnation == self_->incarnation) return merge_about_self(claim, source);
  if (departed_.find(claim.name, claim.incarnation) != nullptr) return {};
  if (is_final(claim.state)) {
    merge_final(claim, source);
  } else if (const slot index = table_.find(claim.name, claim.incarnation); index != none) {
    merge_about_member(index, claim, source);
  } else {
    merge_about_unknown(claim, source);
  }
  return {};
}

participant::protocol::merge_result participant::protocol::merge_about_self(const claim& claim, claim_source source) {
  const std::uint32_t counter = table_.at(member_table::self).counter;
  if (is_final(claim.state)) {
    if (phase_ != phase::leaving) {
      request_rejoin(self_->incarnation, /*invited_by=*/{},
                     "other members have removed this process from the cluster although it was alive");
    }
    return {};
  }
  if (phase_ == phase::leaving) return {};
  if (claim.state == claim_state::alive) {
    if (claim.counter > counter) {
      // Adopt the higher counter (SWIM's incarnation number) that peers report for this process. This is unusual,
      // because only this process should raise its counter.
      table_.set(member_table::self, claim_state::alive, claim.counter);
    }
    return {};
  }
  if (claim.counter >= counter) {
    if (source == claim_source::update && claim.accuser.value() != 0) {
      awareness_.raise_score();  // being suspected is a sign of being slow (Lifeguard, section IV-A)
    }
    refute(claim.counter);
  }
  return {.accuses_us = true,
          .calls_us_unreachable = claim.state == claim_state::unreachable && source == claim_source::update};
}

void participant::protocol::refute(std::uint32_t counter) {
  if (counter == std::numeric_limits<std::uint32_t>::max()) {
    request_rejoin(self_->incarnation, /*invited_by=*/{},
                   "this process can no longer refute suspicions that it has failed, because its refutation counter "
                   "has reached its maximum");
    return;
  }
  ++counters_.refutations;
  table_.set(member_table::self, claim_state::alive, counter + 1);
  announce(member_table::self);
}

void participant::protocol::merge_final(const claim& claim, claim_source source) {
  if (const slot index = table_.find(claim.name, claim.incarnation); index != none) {
    // Accept a removal that comes from a peer's member table only if the member is unreachable here too. After a long
    // partition, the other side's table lists this side's healthy members as removed. If one of them has to rejoin, the
    // other side notifies it directly.
    if (source == claim_source::update || claim.state == claim_state::left ||
        table_.at(index).state == claim_state::unreachable) {
      remove(index, claim.state);
    }
    return;
  }
  // Remember even an unknown member's removal, so that older gossip cannot add the member. If the claim comes from
  // another member's table, keep the sender's expiry time. Otherwise two members would renew each other's record of the
  // removal for ever.
  const duration sender_ttl = std::chrono::seconds{claim.ttl_s};
  const auto member = make_member(claim.name, claim.incarnation, {}, {});
  const bool has_room = departed_.size() < options_.removed_max;
  departed_.add(member, claim.state,
                now_ + (source == claim_source::update ? options_.removed_horizon
                                                       : std::min(options_.removed_horizon, sender_ttl)));
  if (source == claim_source::update && has_room) {
    // Gossip the removal only if `departed_` was not full. A full `departed_` drops records early, so this process
    // could forget the claim, treat it as new when it comes back, and gossip it again forever.
    announce_departure(member, claim.state);
  }
}

void participant::protocol::merge_about_member(slot index, const claim& claim, claim_source source) {
  const auto& entry = table_.at(index);
  if (claim.counter < entry.counter || (claim.counter == entry.counter && claim.state < entry.state)) {
    if (majority_lease_ && source == claim_source::update && claim.state == claim_state::unreachable) {
      // The sender's claim that the member is unreachable is stale, so gossip the newer state. Otherwise the sender
      // may conclude that the member has stopped serving, and take over its work, such as a singleton.
      announce(index);
    }
    return;
  }
  const bool is_newer = claim.counter > entry.counter;
  switch (claim.state) {
    case claim_state::alive:
      if (is_newer) set_alive(index, claim.counter);
      break;
    case claim_state::suspect:
      if (source == claim_source::table || source == claim_source::own_join) {
        if (!is_newer && entry.state == claim_state::alive) {
          probes_.challenge(entry.member, now_);
        } else if (is_newer) {
          // Adopt the member's higher refutation counter, but do not suspect the member. A peer's table may be out of
          // date, so suspicions are accepted only from gossip.
          set_alive(index, claim.counter);
        }
      } else if (!is_newer && entry.state == claim_state::suspect) {
        if (auto& suspicion = suspicions_.at(index); claim.accuser.value() != 0 && suspicion.confirm(claim.accuser)) {
          set_timer(suspicion.deadline(), timer_kind::suspicion_ends, index);
          announce(index, claim.accuser);
        }
      } else {
        set_suspect(index, claim.counter, claim.accuser);
      }
      break;
    case claim_state::unreachable:
      // If a peer's table calls a member unreachable that is alive in ours, ask the member to refute the claim. Accept
      // the claim only if it has a higher refutation counter. After a partition, the other side lists all members of
      // this side as unreachable, and accepting that would make healthy members flap.
      if (source != claim_source::update && !is_newer && entry.state == claim_state::alive) {
        probes_.challenge(entry.member, now_);
      } else if (is_newer || entry.state != claim_state::unreachable) {
        set_unreachable(index, claim.counter);
      }
      break;
    case claim_state::left:
    case claim_state::removed: break;
  }
}

void participant::protocol::merge_about_unknown(const claim& claim, claim_source source) {
  if (claim.address.empty()) {
    return;  // a member cannot be added without its address; the next comparison with a peer's table supplies it
  }
  const slot same_name = table_.find_name(claim.name);
  const slot same_address = table_.find_address(claim.address);
  for (const slot holder : {same_name, same_address}) {
    if (holder == none) continue;
    const member& current = *table_.at(holder).member;
    if (!is_later(claim.incarnation, claim.name, current)) {
      // A later incarnation already holds this name or address, so record the claimed incarnation as removed.
      departed_.add(to_member(claim), claim_state::removed, now_ + options_.removed_horizon);
      return;
    }
  }
  // The new member replaces up to two members: the one with its name and the one with its address. Check first whether
  // either is this process. If so, this process ends its membership or rejoins, and the other member must stay in the
  // table.
  for (const slot holder : {same_name, same_address}) {
    if (holder == member_table::self && replace_holder(holder, claim)) return;
  }
  for (const slot holder : {same_name, same_address == same_name ? none : same_address}) {
    if (holder != none) (void)replace_holder(holder, claim);
  }
  if (table_.size() >= options_.members_max) {
    ++counters_.over_bound;
    return;
  }
  add_member(claim, source);
}

bool participant::protocol::replace_holder(slot holder, const claim& successor) {
  if (holder != member_table::self) {
    remove(holder, claim_state::removed);
    return false;
  }
  if (successor.name == self_->name && successor.address != self_->address) {
    out_.replaced = fmt::format(
        "another process named '{}' has joined the cluster '{}' from {}, and replaces this one at {}; names must be "
        "unique, so give one of the two another name",
        self_->name, options_.cluster, successor.address, self_->address);
    end();
    return true;
  }
  // Rejoin with a higher incarnation than the claimed one. The claim names our own address, so it must be about an
  // earlier process here, which got a higher incarnation because the clock was ahead.
  request_rejoin(successor.incarnation, /*invited_by=*/{},
                 "other members remember a process at this address with a higher incarnation number, possibly because "
                 "the clock was set back");
  return true;
}

member_ptr participant::protocol::to_member(const claim& claim) {
  return options_.pool != nullptr ? options_.pool->share(claim.name, claim.incarnation, claim.address, claim.meta)
                                  : make_member(claim.name, claim.incarnation, claim.address, claim.meta);
}

void participant::protocol::add_member(const claim& claim, claim_source source) {
  const bool was_alone = table_.size() == 1;
  const slot index = table_.add(to_member(claim), claim_state::alive, claim.counter, random_);
  mark_changed();
  emit(event_kind::up, table_.at(index).member);
  if (majority_lease_) majority_lease_->add(index, table_.at(index).member, now_with_pauses_);
  probes_.add_to_ring(index);
  if (was_alone && phase_ != phase::leaving) {
    probes_.schedule_probe(now_ + jittered(random_, options_.probe_interval) / 2);
  }
  if (source != claim_source::own_join) announce(index);
  mark_joined();
  if (claim.state == claim_state::unreachable) set_unreachable(index, claim.counter, source != claim_source::own_join);
}

void participant::protocol::set_alive(slot index, std::uint32_t counter) {
  const bool was_unreachable = table_.at(index).state == claim_state::unreachable;
  suspicions_.erase(index);
  removal_deadlines_.erase(index);
  table_.set(index, claim_state::alive, counter);
  if (was_unreachable) {
    if (majority_lease_) majority_lease_->set_reachable(index, now_with_pauses_);
    mark_changed();
    // The member is reachable again, so withdraw any pending report that its work may be taken over.
    std::erase(out_.silenced, table_.at(index).member);
    emit(event_kind::reachable, table_.at(index).member);
    probes_.add_to_ring(index);
    reconsider_majority();
  }
  announce(index);
}

void participant::protocol::set_suspect(slot index, std::uint32_t counter, incarnation accuser) {
  if (table_.at(index).state != claim_state::alive) set_alive(index, counter);  // a suspect counts as reachable
  suspicions_.erase(index);
  const auto it = suspicions_.emplace(index, suspicion{options_, table_.size(), accuser, now_}).first;
  set_timer(it->second.deadline(), timer_kind::suspicion_ends, index);
  table_.set(index, claim_state::suspect, counter);
  announce(index, accuser);
  if (accuser == self_->incarnation) {
    ++counters_.suspicions;
    // Probe the suspect. The probe carries the suspicion, so the suspect can refute it immediately.
    start_probe(index, /*is_urgent=*/false);
  } else {
    // Besides the accuser, a few members should ping the suspect, to confirm the suspicion or get a refutation. Each
    // member decides at random, so that the expected number of pings does not depend on the cluster's size.
    if (random_.chance(std::min<std::uint64_t>(table_.size(), options_.suspicion_confirmations + 1), table_.size())) {
      start_probe(index, /*is_urgent=*/false);
    }
  }
}

void participant::protocol::set_unreachable(slot index, std::uint32_t counter, bool should_announce) {
  // Votes may have allowed this member's work to be taken over. If its refutation counter has risen, another member has
  // reached it since those votes were cast. In that case, discard them by marking the member alive for a moment.
  if (majority_lease_ && counter != table_.at(index).counter &&
      majority_lease_->votes().has_silenced(*table_.at(index).member)) {
    set_alive(index, counter);
  }
  const bool was_reachable = table_.at(index).state != claim_state::unreachable;
  suspicions_.erase(index);
  if (majority_lease_ && (was_reachable || counter != table_.at(index).counter)) {
    majority_lease_->set_unreachable(index, now_with_pauses_);
  }
  table_.set(index, claim_state::unreachable, counter);
  if (was_reachable) {
    removal_deadlines_[index] = now_ + options_.removal_timeout;
    set_timer(removal_deadlines_[index], timer_kind::removal, index);
    mark_changed();
    emit(event_kind::unreachable, table_.at(index).member);
    seeds_.review_lost_seeds(now_);
    probes_.remove_from_ring(index);
    reconsider_majority();
  }
  if (should_announce) announce(index);
  if (was_reachable && majority_lease_ && !majority_lease_->is_stopped(index)) {
    // Probe once more. A refused connection can prove that the member's process has exited. Others may then take over
    // its work without waiting for votes.
    start_probe(index, /*is_urgent=*/true);
  } else if (was_reachable && !majority_lease_) {
    out_.silenced.push_back(table_.at(index).member);
  }
}

void participant::protocol::remove(slot index, claim_state state) {
  const member_ptr member = table_.at(index).member;
  if (majority_lease_) majority_lease_->remove(index, state == claim_state::left, now_with_pauses_);
  probes_.end_link_check(index, out_.links);
  table_.remove(index);
  suspicions_.erase(index);
  removal_deadlines_.erase(index);
  probes_.remove_from_ring(index);
  if (const probe* pending = probes_.find(member)) probes_.take(pending->sequence);
  departed_.add(member, state, now_ + options_.removed_horizon);
  mark_changed();
  emit(state == claim_state::left ? event_kind::left : event_kind::removed, member);
  if (state == claim_state::removed) seeds_.add_former_member(member);
  announce_departure(member, state);
  seeds_.review_lost_seeds(now_);
  if (table_.size() == 1) probes_.schedule_probe(instant_never);
  reconsider_majority();
}

void participant::protocol::announce(slot index, incarnation accuser) {
  const auto& entry = table_.at(index);
  queue_update(
      {.member = entry.member, .state = entry.state, .counter = entry.counter, .accuser = accuser, .ttl_s = 0});
}

void participant::protocol::announce_departure(const member_ptr& member, claim_state state) {
  const auto horizon = std::chrono::duration_cast<std::chrono::seconds>(options_.removed_horizon);
  queue_update({.member = member,
                .state = state,
                .counter = 0,
                .accuser = {},
                .ttl_s = static_cast<std::uint32_t>(horizon.count())});
}

void participant::protocol::emit(event_kind kind, const member_ptr& member) {
  out_.events.push_back({.kind = kind, .member = member});
}

std::optional<claim> participant::protocol::accusation_of(slot index) const {
  const auto& entry = table_.at(index);
  if (entry.state == claim_state::alive) return std::nullopt;
  return claim{.state = entry.state,
               .name = entry.member->name,
               .incarnation = entry.member->incarnation,
               .counter = entry.counter,
               .accuser = entry.state == claim_state::suspect ? self_->incarnation : incarnation{}};
}

}  // namespace muster::membership
