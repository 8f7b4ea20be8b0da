#include "muster/membership/probe_table.hpp"

#include <algorithm>
#include <utility>

namespace muster::membership {

std::size_t probe_table::probe::count(relay::answer reply) const {
  return static_cast<std::size_t>(std::ranges::count(relays, reply, &relay::reply));
}

void probe_table::clear() {
  probes_.clear();
  probe_by_target_.clear();
  relayed_probes_.clear();
  link_checks_.clear();
}

probe_table::slot probe_table::take_ring_turn() {
  // Random probing can leave a member unprobed for seconds. So every second probe goes to our successor on a ring of
  // all members. Each member is then probed regularly by its predecessor, which limits the time to detect a failure.
  if (!std::exchange(is_ring_successor_turn_, !is_ring_successor_turn_)) return none;
  if (ring_successor_ == none && table_.reachable() > 1) {
    table_.for_each([this](slot index) { consider_as_ring_successor(index); });
  }
  return ring_successor_;
}

void probe_table::add_to_ring(slot index) {
  if (ring_successor_ != none) consider_as_ring_successor(index);
}

void probe_table::remove_from_ring(slot index) noexcept {
  if (index == ring_successor_) ring_successor_ = none;
}

void probe_table::consider_as_ring_successor(slot index) {
  const std::uint64_t own_key = table_.at(member_table::self).member->key;
  // The distance from this process to a member on the ring of keys. Unsigned subtraction wraps around, as the ring
  // does.
  const auto distance = [&](slot other) { return table_.at(other).member->key - own_key; };
  if (index != member_table::self && table_.at(index).state != claim_state::unreachable &&
      (ring_successor_ == none || distance(index) < distance(ring_successor_))) {
    ring_successor_ = index;
  }
}

void probe_table::challenge(const member_ptr& member, instant now) {
  // Members beyond this limit are not queued. A later comparison of member tables finds them again.
  constexpr std::size_t challenged_max = 4096;
  if (challenged_.size() < challenged_max) {
    challenged_.push_back(member);
    next_challenge_ = std::min(next_challenge_, now);
  }
}

std::vector<probe_table::slot> probe_table::take_challenged(instant now) {
  // Probe in small batches, because thousands of members may be queued after a long partition.
  constexpr std::size_t batch_size = 16;
  next_challenge_ = instant_never;
  std::vector<slot> batch;
  for (std::size_t i = 0; i < batch_size && !challenged_.empty(); ++i) {
    const member_ptr member = std::move(challenged_.back());
    challenged_.pop_back();
    if (const slot index = table_.find(*member); index != none && table_.at(index).state == claim_state::alive) {
      batch.push_back(index);
    }
  }
  if (!challenged_.empty()) next_challenge_ = now + options_.gossip_interval;
  return batch;
}

void probe_table::add(probe started) {
  const std::uint64_t sequence = started.sequence;
  probe_by_target_.emplace(started.target.get(), sequence);
  probes_.emplace(sequence, std::move(started));
}

probe_table::probe* probe_table::find(std::uint64_t sequence) {
  const auto found = probes_.find(sequence);
  return found == probes_.end() ? nullptr : &found->second;
}

probe_table::probe* probe_table::find(const member_ptr& target) {
  const auto found = probe_by_target_.find(target.get());
  return found == probe_by_target_.end() ? nullptr : &probes_.at(found->second);
}

std::optional<probe_table::probe> probe_table::take(std::uint64_t sequence) {
  const auto ended = probes_.extract(sequence);
  if (!ended) return std::nullopt;
  probe_by_target_.erase(ended.mapped().target.get());
  return std::move(ended.mapped());
}

void probe_table::handle_nack(const member& from, const nack& nack) {
  probe* const pending = find(nack.sequence);
  if (pending == nullptr) return;
  for (relay& relay : pending->relays) {
    if (*relay.member == from) relay.reply = nack.refused ? relay::answer::refused : relay::answer::nacked;
  }
}

std::vector<std::uint64_t> probe_table::mark_relay_down(std::string_view address) {
  std::vector<std::uint64_t> sequences;
  for (auto& [sequence, probe] : probes_) {
    for (relay& relay : probe.relays) {
      if (relay.member->address == address && relay.reply == relay::answer::waiting) {
        relay.reply = relay::answer::relay_down;
        sequences.push_back(sequence);
      }
    }
  }
  return sequences;
}

const probe_table::relayed_probe* probe_table::find_relayed(std::uint64_t sequence) const {
  const auto found = relayed_probes_.find(sequence);
  return found == relayed_probes_.end() ? nullptr : &found->second;
}

std::vector<std::uint64_t> probe_table::relayed_to(std::string_view address) const {
  std::vector<std::uint64_t> sequences;
  for (const auto& [sequence, probe] : relayed_probes_) {
    if (probe.target->address == address) sequences.push_back(sequence);
  }
  return sequences;
}

bool probe_table::begin_link_check(slot index, const member_ptr& target, instant now) {
  return link_checks_.try_emplace(index, link_check{target, now, now + options_.probe_timeout}).second;
}

member_ptr probe_table::continue_link_check(slot index, instant now, std::vector<link_change>& changes) {
  const auto found = link_checks_.find(index);
  if (found == link_checks_.end() || found->second.next_ping_at > now) return nullptr;
  link_check& check = found->second;
  if (!check.is_broken && check.began_at + options_.suspicion_time <= now) {
    check.is_broken = true;
    changes.push_back({check.target, /*is_broken=*/true});
  }
  check.next_ping_at = now + options_.probe_timeout;
  return check.target;
}

void probe_table::end_link_check(slot index, std::vector<link_change>& changes) {
  const auto ended = link_checks_.extract(index);
  if (ended && ended.mapped().is_broken) changes.push_back({ended.mapped().target, /*is_broken=*/false});
}

}  // namespace muster::membership
