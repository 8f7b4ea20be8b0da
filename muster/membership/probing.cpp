#include <algorithm>
#include <utility>

#include "muster/membership/protocol.hpp"

namespace muster::membership {

void participant::protocol::probe_next() {
  if (table_.size() <= 1) {
    next_probe_ = instant_never;
    return;
  }
  next_probe_ = now_ + options_.probe_interval;
  // Random probing can leave a member unprobed for seconds. So one probe in two goes to this node's successor on a
  // ring of all members. Each member is then probed regularly by its predecessor, which limits the time to detect a
  // failure.
  const slot neighbour = watch_turn_ ? watched() : none;
  watch_turn_ = !watch_turn_;
  if (const slot index = neighbour != none ? neighbour : table_.next_to_probe(random_); index != none) {
    start_probe(index, false);
  }
}

void participant::protocol::consider_watching(slot index) {
  const auto distance = [this](slot other) { return table_.at(other).member->key - self_->key; };
  if (index != member_table::self && table_.at(index).state != claim_state::unreachable &&
      (watched_ == none || distance(index) < distance(watched_))) {
    watched_ = index;
  }
}

participant::protocol::slot participant::protocol::watched() {
  if (watched_ == none && table_.reachable() > 1) table_.for_each([this](slot index) { consider_watching(index); });
  return watched_;
}

void participant::protocol::start_probe(slot index, bool urgent, bool challenge) {
  const auto& target = table_.at(index);
  if (const auto running = probe_of_.find(target.member.get()); running != probe_of_.end()) {
    if (urgent) probe_indirectly(running->second);
    return;
  }
  if (phase_ == phase::leaving) return;
  ++counters_.probes;
  const std::uint64_t sequence = ++sequence_;
  probe& made = probes_[sequence];
  made.target = target.member;
  // A member that does not know us would drop a ping, so it gets a `hello` instead. The exception is a *challenge*: a
  // probe that carries a suspicion for the member to refute. Only a ping can carry that.
  made.introduced = !target.knows_us && !challenge;
  made.challenge = challenge;
  probe_of_.emplace(target.member.get(), sequence);
  send_probe(sequence);
  const duration wait = awareness_.scaled(options_.probe_timeout);
  if (urgent) {
    at(now_ + wait, timer_kind::probe_ends, sequence);
    probe_indirectly(sequence);
  } else {
    at(now_ + wait, timer_kind::probe_indirectly, sequence);
    at(now_ + 2 * wait, timer_kind::probe_ends, sequence);
  }
}

void participant::protocol::send_probe(std::uint64_t sequence) {
  const probe& probe = probes_.at(sequence);
  const member_ptr target = probe.target;
  if (probe.introduced) {
    send_handshake(target, {}, target->incarnation,
                   hello{.purpose = hello_purpose::introduce, .sequence = sequence, .sender = introduce()},
                   traffic::probe);
    return;
  }
  std::optional<claim> disputed;
  if (const slot index = table_.find(*target);
      probe.challenge && index != none && table_.at(index).state == claim_state::alive) {
    disputed = claim{.state = claim_state::suspect,
                     .name = target->name,
                     .incarnation = target->incarnation,
                     .counter = table_.at(index).counter};
  }
  send(target, ping{.sequence = sequence}, traffic::probe, disputed);
}

void participant::protocol::repeat_probe(std::uint64_t sequence) {
  constexpr std::uint8_t repeated_max = 3;  // the connection may break on every attempt
  if (probe& probe = probes_.at(sequence); probe.repeated < repeated_max) {
    ++probe.repeated;
    send_probe(sequence);
  }
}

void participant::protocol::probe_indirectly(std::uint64_t sequence) {
  const auto found = probes_.find(sequence);
  if (found == probes_.end() || found->second.asked_relays) return;
  probe& probe = found->second;
  const member_ptr target = probe.target;
  // An unreachable member is probed indirectly only with `keep_majority`, to confirm that it refuses connections and so
  // has stopped. In other cases the probe is useless: the member becomes reachable again only when it refutes the claim
  // that it is unreachable.
  const slot subject = table_.find(*target);
  const bool is_unreachable = subject != none && table_.at(subject).state == claim_state::unreachable;
  if (subject == none || (is_unreachable && !(lease_ && probe.refused))) return;
  probe.asked_relays = true;
  const auto fits = [&](slot index) {
    const auto& entry = table_.at(index);
    // Do not use a member as a relay if our probe of it is failing too: it may have died of the same cause as the
    // target.
    const auto probing = probe_of_.find(entry.member.get());
    return entry.state == claim_state::alive && *entry.member != *target &&
           (probing == probe_of_.end() || !probes_.at(probing->second).asked_relays) &&
           std::ranges::none_of(probe.relays, [&](const relay& other) { return *other.member == *entry.member; });
  };
  std::optional<claim> accusation = is_unreachable ? std::nullopt : accusation_of(subject);
  if (accusation) {
    accusation->accuser = {};  // so that the relay does not count it as another confirmation of the suspicion
  }
  const std::size_t already = probe.relays.size();
  while (probe.relays.size() < already + options_.indirect_probes) {
    const slot index = table_.pick(random_, fits);
    if (index == none) break;
    probe.relays.push_back({.member = table_.at(index).member});
    send(probe.relays.back().member,
         ping_request{.sequence = sequence, .name = target->name, .incarnation = target->incarnation}, traffic::probe,
         accusation);
  }
}

void participant::protocol::end_probe(std::uint64_t sequence) {
  const auto found = probes_.find(sequence);
  probe_of_.erase(found->second.target.get());
  probes_.erase(found);
}

void participant::protocol::probe_failed(std::uint64_t sequence) {
  const auto found = probes_.find(sequence);
  if (found == probes_.end()) return;
  const probe failed = std::move(found->second);
  probe_of_.erase(failed.target.get());
  probes_.erase(found);
  const slot index = table_.find(*failed.target);
  if (index == none) return;
  ++counters_.probes_failed;
  table_.set_knows_us(index, false);
  switch (table_.at(index).state) {
    case claim_state::alive: {
      // A healthy relay that cannot reach the target answers with `nack`. Each relay that sent no answer suggests that
      // the fault is at this node (Lifeguard, section IV-A).
      const auto silent = static_cast<std::size_t>(std::ranges::count_if(
          failed.relays, [](const relay& relay) { return relay.reply == relay::answer::waiting; }));
      awareness_.raise_score(failed.relays.empty() ? 1 : silent);
      set_suspect(index, table_.at(index).counter, self_->incarnation);
      break;
    }
    case claim_state::suspect:
      if (auto& ongoing = suspicions_.at(index); ongoing.confirm(self_->incarnation)) {
        at(ongoing.deadline(), timer_kind::suspicion_ends, index);
        announce(index, self_->incarnation);
      }
      break;
    default: break;
  }
}

void participant::protocol::conclude_if_refused(std::uint64_t sequence) {
  const auto found = probes_.find(sequence);
  if (found == probes_.end() || !found->second.refused || !found->second.asked_relays) return;
  constexpr std::size_t asked_max = 16;  // in total, including replacements for dead relays
  const auto all_gone = [](const probe& probe) {
    return !probe.relays.empty() &&
           std::ranges::all_of(probe.relays, [](const relay& relay) { return relay.reply == relay::answer::gone; });
  };
  if (probe& pending = found->second; all_gone(pending) && pending.relays.size() < asked_max) {
    const std::size_t before = pending.relays.size();
    pending.asked_relays = false;
    probe_indirectly(sequence);
    if (pending.relays.size() > before) return;
  }
  const probe& pending = found->second;
  const bool everyone = std::ranges::all_of(pending.relays, [](const relay& relay) {
    return relay.reply == relay::answer::refused || relay.reply == relay::answer::gone;
  });
  if (!everyone) return;
  const slot index = table_.find(*pending.target);
  end_probe(sequence);
  if (index != none && lease_) lease_->set_stopped(index, driver_now_);
  if (index != none && table_.at(index).state != claim_state::unreachable) {
    // Every relay that answered found that no process listens at the target's address. So the target becomes
    // unreachable at once, without being a suspect first.
    table_.set_knows_us(index, false);
    set_unreachable(index, table_.at(index).counter);
  }
}

void participant::protocol::end_relayed_probe(std::uint64_t sequence, bool refused) {
  const auto found = relayed_probes_.find(sequence);
  if (found == relayed_probes_.end()) return;
  const relayed_probe done = found->second;
  relayed_probes_.erase(found);
  send(done.asker, nack{.sequence = done.asker_sequence, .refused = refused}, traffic::probe);
}

void participant::protocol::ask_challenged() {
  constexpr std::size_t batch_size = 16;  // after a long split there may be thousands of challenges
  next_challenge_ = instant_never;
  for (std::size_t i = 0; i < batch_size && !challenged_.empty(); ++i) {
    const member_ptr member = std::move(challenged_.back());
    challenged_.pop_back();
    if (const slot index = table_.find(*member); index != none && table_.at(index).state == claim_state::alive) {
      start_probe(index, false, true);
    }
  }
  if (!challenged_.empty()) next_challenge_ = now_ + options_.gossip_interval;
}

void participant::protocol::handle_connection_lost(std::string_view address, instant now) {
  advance(now);
  if (phase_ != phase::ended) {
    const slot index = table_.find_address(address);
    if (index != none && index != member_table::self && table_.at(index).state != claim_state::unreachable) {
      const auto running = probe_of_.find(table_.at(index).member.get());
      if (running != probe_of_.end()) repeat_probe(running->second);
      start_probe(index, true);
    }
  }
  run_timers();
}

void participant::protocol::handle_connection_refused(std::string_view address, instant now) {
  advance(now);
  if (phase_ == phase::ended) return;
  std::erase_if(leave_unconfirmed_, [&](const member_ptr& member) { return member->address == address; });
  std::vector<std::uint64_t> done;
  for (const auto& [sequence, probe] : relayed_probes_) {
    if (probe.target->address == address) done.push_back(sequence);
  }
  for (const std::uint64_t sequence : done) {
    end_relayed_probe(sequence, true);
  }

  if (const slot index = table_.find_address(address);
      index != none && index != member_table::self &&
      (table_.at(index).state != claim_state::unreachable || (lease_ && !lease_->is_stopped(index)))) {
    start_probe(index, true);
    if (const auto probing = probe_of_.find(table_.at(index).member.get()); probing != probe_of_.end()) {
      const std::uint64_t sequence = probing->second;
      probes_.at(sequence).refused = true;
      probe_indirectly(sequence);
      conclude_if_refused(sequence);
    }
  }

  done.clear();
  for (auto& [sequence, probe] : probes_) {
    for (relay& asked : probe.relays) {
      if (asked.member->address == address && asked.reply == relay::answer::waiting) {
        asked.reply = relay::answer::gone;
        done.push_back(sequence);
      }
    }
  }
  for (const std::uint64_t sequence : done) {
    conclude_if_refused(sequence);
  }
  run_timers();
}

}  // namespace muster::membership
