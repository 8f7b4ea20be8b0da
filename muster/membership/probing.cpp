#include <algorithm>

#include "muster/membership/protocol.hpp"

namespace muster::membership {

void participant::protocol::probe_next() {
  probes_.schedule_probe(now_ + options_.probe_interval);
  const slot successor = probes_.take_ring_turn();
  if (const slot index = successor != none ? successor : table_.next_to_probe(random_); index != none) {
    start_probe(index, /*is_urgent=*/false);
  }
}

void participant::protocol::start_probe(slot index, bool is_urgent, bool is_challenge) {
  const auto& target = table_.at(index);
  if (const probe* pending = probes_.find(target.member)) {
    if (is_urgent) probe_indirectly(pending->sequence);
    return;
  }
  if (phase_ == phase::leaving) return;
  ++counters_.probes;
  const std::uint64_t sequence = ++sequence_;
  // Probe with a `hello` if the target may not know us, because it would drop a ping. But always use a ping to make the
  // target refute a suspicion from another member's table (`is_challenge`), because a `hello` cannot carry one.
  probes_.add({.sequence = sequence,
               .target = target.member,
               .is_hello = !target.knows_us && !is_challenge,
               .is_challenge = is_challenge});
  send_probe(sequence);
  const duration timeout = awareness_.scaled(options_.probe_timeout);
  if (is_urgent) {
    set_timer(now_ + timeout, timer_kind::probe_ends, sequence);
    probe_indirectly(sequence);
  } else {
    set_timer(now_ + timeout, timer_kind::probe_indirectly, sequence);
    set_timer(now_ + 2 * timeout, timer_kind::probe_ends, sequence);
  }
}

void participant::protocol::send_probe(std::uint64_t sequence) {
  const probe& probe = probes_.at(sequence);
  const member_ptr target = probe.target;
  if (probe.is_hello) {
    send_without_updates(target, /*address=*/{}, target->incarnation,
                         hello{.purpose = hello_purpose::introduce, .sequence = sequence, .sender = own_sender_info()},
                         traffic::probe);
    return;
  }
  // If only another member's table lists the target as suspect or unreachable (`is_challenge`), build a suspicion for
  // the target to refute. If our own table lists it that way, `send` adds that claim to the ping.
  std::optional<claim> accusation;
  if (const slot index = table_.find(*target);
      probe.is_challenge && index != none && table_.at(index).state == claim_state::alive) {
    accusation = claim{.state = claim_state::suspect,
                       .name = target->name,
                       .incarnation = target->incarnation,
                       .counter = table_.at(index).counter};
  }
  send(target, ping{.sequence = sequence}, traffic::probe, accusation);
}

void participant::protocol::repeat_probe(std::uint64_t sequence) {
  constexpr std::uint8_t resends_max = 3;  // limited, because the connection may break on every attempt
  if (probe& probe = probes_.at(sequence); probe.resend_count < resends_max) {
    ++probe.resend_count;
    send_probe(sequence);
  }
}

void participant::protocol::probe_indirectly(std::uint64_t sequence) {
  probe* const found = probes_.find(sequence);
  if (found == nullptr || found->asked_relays) return;
  probe& probe = *found;
  const member_ptr target = probe.target;
  // Do not probe an unreachable target through other members (relays). It becomes reachable only by refuting the claim
  // that it is unreachable, and a relayed `ack` is no refutation.
  //
  // The exception is a target whose host has refused our connection, if `options::keep_majority` is set. Relays can
  // then confirm that the target has stopped, so that it no longer counts as a voter when a majority is computed.
  const slot target_index = table_.find(*target);
  const bool is_unreachable = target_index != none && table_.at(target_index).state == claim_state::unreachable;
  if (target_index == none || (is_unreachable && !(majority_lease_ && probe.refused))) return;
  probe.asked_relays = true;
  const auto is_eligible = [&](slot index) {
    const auto& entry = table_.at(index);
    // Skip a member that we are also probing through relays, because it may have died together with the target.
    const auto* relay_probe = probes_.find(entry.member);
    return entry.state == claim_state::alive && *entry.member != *target &&
           (relay_probe == nullptr || !relay_probe->asked_relays) &&
           std::ranges::none_of(probe.relays, [&](const relay& other) { return *other.member == *entry.member; });
  };
  std::optional<claim> accusation = is_unreachable ? std::nullopt : accusation_of(target_index);
  if (accusation) {
    // Clear the accuser, so that the relay does not count this claim as a confirmation of the suspicion.
    accusation->accuser = {};
  }
  const std::size_t relays_before = probe.relays.size();
  while (probe.relays.size() < relays_before + options_.indirect_probes) {
    const slot index = table_.pick(random_, is_eligible);
    if (index == none) break;
    probe.relays.push_back({.member = table_.at(index).member});
    send(probe.relays.back().member,
         ping_request{.sequence = sequence, .name = target->name, .incarnation = target->incarnation}, traffic::probe,
         accusation);
  }
}

void participant::protocol::probe_failed(std::uint64_t sequence) {
  const auto failed_probe = probes_.take(sequence);
  if (!failed_probe) return;
  const slot index = table_.find(*failed_probe->target);
  if (index == none) return;
  ++counters_.probes_failed;
  table_.set_knows_us(index, false);
  switch (table_.at(index).state) {
    case claim_state::alive: {
      // Worsen this node's own health score for each relay that did not answer. A healthy relay that cannot reach the
      // target still sends a `nack`, so silence suggests that the fault is at this node (Lifeguard, section IV-A).
      awareness_.raise_score(failed_probe->relays.empty() ? 1 : failed_probe->count(relay::answer::waiting));
      set_suspect(index, table_.at(index).counter, self_->incarnation);
      break;
    }
    case claim_state::suspect:
      if (auto& suspicion = suspicions_.at(index); suspicion.confirm(self_->incarnation)) {
        set_timer(suspicion.deadline(), timer_kind::suspicion_ends, index);
        announce(index, self_->incarnation);
      }
      break;
    default: break;
  }
}

bool participant::protocol::trusts_refusal(const member& target) const {
  if (!majority_lease_) return true;
  const slot index = table_.find(target);
  return index != none && majority_lease_->trusts_refusal(index);
}

bool participant::protocol::is_refusal_confirmed(const probe& pending) const {
  const auto has_reply = [&](relay::answer reply) { return pending.count(reply) != 0; };
  if (has_reply(relay::answer::waiting)) return false;
  // The target's exit is confirmed if a relay's connection was refused too, and no relay sent a plain `nack`. With
  // keep_majority, a plain `nack` does not outweigh such a refusal, because a relay that has never reached the target
  // sends one even if it is refused.
  if (has_reply(relay::answer::refused)) return majority_lease_ || !has_reply(relay::answer::nacked);
  return pending.trusts_refusal && !has_reply(relay::answer::nacked);
}

void participant::protocol::conclude_if_refused(std::uint64_t sequence) {
  probe* const found = probes_.find(sequence);
  if (found == nullptr || !found->refused || !found->asked_relays) return;
  probe& pending = *found;
  constexpr std::size_t relays_max = 16;  // the limit per probe, including replacements for dead relays
  const bool all_relays_down =
      !pending.relays.empty() && pending.count(relay::answer::relay_down) == pending.relays.size();
  if (all_relays_down && pending.relays.size() < relays_max) {
    const std::size_t before = pending.relays.size();
    pending.asked_relays = false;  // lets `probe_indirectly` ask further relays
    probe_indirectly(sequence);
    if (pending.relays.size() > before) return;
  }
  if (!is_refusal_confirmed(pending)) return;
  const slot index = table_.find(*pending.target);
  probes_.take(sequence);
  // Pass the real time, which `majority_lease_` needs. `now_` leaves out the periods in which this process was paused.
  if (index != none && majority_lease_) majority_lease_->set_stopped(index, now_with_pauses_);
  if (index != none && table_.at(index).state != claim_state::unreachable) {
    // No process listens at the target's address, so the target becomes unreachable without being a suspect first.
    table_.set_knows_us(index, false);
    set_unreachable(index, table_.at(index).counter);
  }
}

void participant::protocol::end_relayed_probe(std::uint64_t sequence, bool is_refused) {
  const auto* relayed = probes_.find_relayed(sequence);
  if (relayed == nullptr) return;
  send(relayed->asker,
       nack{.sequence = relayed->asker_sequence, .refused = is_refused && trusts_refusal(*relayed->target)},
       traffic::probe);
  probes_.end_relayed(sequence);
}

void participant::protocol::probe_challenged_members() {
  for (const slot index : probes_.take_challenged(now_)) start_probe(index, /*is_urgent=*/false, /*is_challenge=*/true);
}

void participant::protocol::handle_connection_lost(std::string_view address, instant now) {
  advance(now);
  seeds_.handle_connection_lost(address, now_);
  if (phase_ != phase::ended) {
    const slot index = table_.find_address(address);
    if (index != none && index != member_table::self && table_.at(index).state != claim_state::unreachable) {
      // Resend a pending probe, because an exiting process may have accepted the probe's connection and then broken it.
      if (const probe* pending = probes_.find(table_.at(index).member)) repeat_probe(pending->sequence);
      start_probe(index, /*is_urgent=*/true);
    }
  }
  run_timers();
}

void participant::protocol::handle_connection_refused(std::string_view address, instant now) {
  advance(now);
  if (phase_ == phase::ended) return;
  seeds_.handle_connection_refused(address);
  if (leave_) std::erase_if(leave_->unconfirmed, [&](const member_ptr& member) { return member->address == address; });
  for (const std::uint64_t sequence : probes_.relayed_to(address)) end_relayed_probe(sequence, /*is_refused=*/true);

  if (const slot index = table_.find_address(address); index != none && index != member_table::self &&
                                                       (table_.at(index).state != claim_state::unreachable ||
                                                        (majority_lease_ && majority_lease_->wants_refusal(index)))) {
    if (majority_lease_) majority_lease_->handle_closed_port(index);
    start_probe(index, /*is_urgent=*/true);
    if (probe* const pending = probes_.find(table_.at(index).member)) {
      const std::uint64_t sequence = pending->sequence;
      pending->refused = true;
      pending->trusts_refusal = trusts_refusal(*table_.at(index).member);
      probe_indirectly(sequence);
      conclude_if_refused(sequence);
    }
  }

  // Re-evaluate the probes that were waiting for this member to probe their target, because it will not answer.
  for (const std::uint64_t sequence : probes_.mark_relay_down(address)) conclude_if_refused(sequence);
  run_timers();
}

}  // namespace muster::membership
