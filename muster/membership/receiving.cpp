#include <algorithm>
#include <utility>

#include "muster/membership/protocol.hpp"

namespace muster::membership {

namespace {

/// The claim with which the sender announces its own leave, or null.
const claim* farewell_in(const message& message) {
  if (message.updates.empty()) return nullptr;
  const claim& first = message.updates.front();
  const bool is_about_sender = first.name == message.from.name && first.incarnation == message.from.incarnation;
  return is_about_sender && first.state == claim_state::left ? &first : nullptr;
}

}  // namespace

void participant::protocol::receive(const message& message) {
  if (const auto* probe = std::get_if<hello>(&message.body); probe && probe->sender.versions == probed_versions) return;
  const header& from = message.from;      // names the sender, and also the incarnation that the message is for
  const incarnation addressee = from.to;  // 0 means any incarnation
  if (from.name == self_->name && from.incarnation == self_->incarnation) {
    // We sent this message to an address that leads back to this process. For example, a member on another host may
    // advertise an address that this host has too, such as 172.17.0.1. Drop the message: an answer from us would not
    // show that the other member is alive. If the message is a `hello` to a seed, note that the seed is this process.
    if (const auto* hello_body = std::get_if<hello>(&message.body)) seeds_.handle_own_hello(hello_body->sequence);
    return;
  }
  if (addressee.value() != 0 && addressee != self_->incarnation) {
    ++counters_.misdirected;
    return;
  }
  // Accept a farewell (the sender's notice that it has left) even from a non-member. A process that leaves during its
  // join may not know our incarnation, and its farewell may arrive before the gossip about its join.
  if (const claim* const farewell = farewell_in(message);
      farewell != nullptr && (addressee.value() == 0 || table_.find(from.name, from.incarnation) == none)) {
    const bool is_new = departed_.find(from.name, from.incarnation) == nullptr;
    if (is_new || addressee.value() == 0) {
      merge_claim(*farewell, claim_source::update);
      return;
    }
  }
  if (addressee.value() == 0 && !std::holds_alternative<hello>(message.body)) {
    ++counters_.malformed;
    return;
  }
  if (auto* removed = departed_.find(from.name, from.incarnation)) {
    receive_from_removed(*removed, message);
  } else if (const slot index = table_.find(from.name, from.incarnation); index != none) {
    receive_from_member(index, message);
  } else {
    receive_from_non_member(message);
  }
}

void participant::protocol::receive_from_removed(departed::record& from, const message& message) {
  ++counters_.from_removed;
  if (const auto* notice = std::get_if<removed_notice>(&message.body)) {
    handle_removed_notice(message, *notice, /*sender_is_removed=*/true);
    return;
  }
  // Ignore the gossip that a removed member sends: it may describe the cluster as the other side of a network partition
  // sees it.
  std::string_view address = from.member->address;
  if (const auto* hello_body = std::get_if<hello>(&message.body)) {
    if (hello_body->sender.cluster != options_.cluster) {
      ++counters_.other_cluster;
      return;
    }
    address = hello_body->sender.address;
  }
  send_removed_notice(from, address, /*is_answer=*/false);
}

void participant::protocol::receive_from_non_member(const message& message) {
  if (const auto* hello_body = std::get_if<hello>(&message.body)) {
    if (hello_body->search && !seeds_.is_related(message.from, *hello_body->search, departed_)) {
      ++counters_.other_cluster;
      return;
    }
    handle_hello(message, *hello_body);
    // If this process has just started and still waits to hear from a running cluster, request the sender's member
    // table. The sender may belong to that cluster, and its table then ends the wait; see `seed_wait`.
    if (hello_body->purpose != hello_purpose::compare || now_with_pauses_ >= seeds_.wait().end()) return;
    if (const slot caller = table_.find(message.from.name, message.from.incarnation); caller != none) {
      send_hello(table_.at(caller).member, /*address=*/{}, hello_purpose::join);
    }
  } else if (const auto* rejection = std::get_if<refused>(&message.body)) {
    handle_refused(*rejection);
  } else if (const auto* peer_digest = std::get_if<digest>(&message.body);
             peer_digest && answers_hello(peer_digest->sequence)) {
    handle_digest(message, *peer_digest);
  } else if (const auto* part = std::get_if<records>(&message.body); part && answers_hello(part->sequence)) {
    handle_records(message, *part);
  } else if (const auto* notice = std::get_if<removed_notice>(&message.body)) {
    handle_removed_notice(message, *notice, /*sender_is_removed=*/false);
  } else {
    ++counters_.from_non_members;
  }
}

void participant::protocol::receive_from_member(slot from, const message& message) {
  // Copy the pointer, because merging the message's claims may remove the sender from the table.
  const member_ptr sender = table_.at(from).member;
  if (message.from.to.value() != 0) {  // the message names our incarnation, so the sender knows us
    table_.set_knows_us(from, true);
    was_treated_as_member_ = was_treated_as_member_ || !is_allowed_from_non_member(message.body);
  }
  if (majority_lease_ && std::ranges::contains(message.updates, established_mark)) {
    majority_lease_->set_says_established(from);
  }
  merge_result merged = merge_claims(message.updates, claim_source::update);
  if (phase_ == phase::ended) return;
  std::visit(
      [&](const auto& content) {
        using kind = std::decay_t<decltype(content)>;
        if constexpr (std::is_same_v<kind, hello>) {
          handle_hello(message, content);
        } else if constexpr (std::is_same_v<kind, refused>) {
          handle_refused(content);
        } else if constexpr (std::is_same_v<kind, digest>) {
          handle_digest(message, content);
        } else if constexpr (std::is_same_v<kind, records>) {
          merged |= handle_records(message, content);
        } else if constexpr (std::is_same_v<kind, removed_notice>) {
          handle_removed_notice(message, content, /*sender_is_removed=*/false);
        } else if constexpr (std::is_same_v<kind, ping>) {
          handle(sender, content, message.updates, merged);
        } else if constexpr (std::is_same_v<kind, ack>) {
          handle(sender, content, merged);
        } else if constexpr (!std::is_same_v<kind, gossip>) {
          handle(sender, content);
        }
      },
      message.body);
  // If the message calls us suspect or unreachable, the sender may have missed our refutation, and gossip may have
  // stopped repeating it. So send the refutation again. If the message is a ping, this is unnecessary, because the
  // `ack` carries the refutation.
  if (merged.accuses_us && phase_ != phase::ended && !std::holds_alternative<ping>(message.body)) {
    send(sender, gossip{}, traffic::gossip, refutation());
  }
}

void participant::protocol::handle(const member_ptr& from, const ping& ping, std::span<const claim> updates,
                                   merge_result merged) {
  const auto corrections = majority_lease_ ? record_ping_and_list_corrections(*from, updates) : std::vector<claim>{};
  send(from, ack{.sequence = ping.sequence}, traffic::probe,
       merged.accuses_us ? std::optional{refutation()} : std::nullopt, corrections);
}

claim participant::protocol::refutation() const {
  return {.state = claim_state::alive,
          .name = self_->name,
          .incarnation = self_->incarnation,
          .counter = table_.at(member_table::self).counter,
          .address = self_->address,
          .meta = self_->meta};
}

void participant::protocol::handle(const member_ptr& from, const ack& answer, merge_result merged) {
  if (const slot index = table_.find(*from); index != none) {
    probes_.end_link_check(index, out_.links);
    if (majority_lease_) {
      majority_lease_->handle_answer(index, answer.sequence, merged.calls_us_unreachable, now_with_pauses_);
    }
  }
  if (const auto* relayed = probes_.find_relayed(answer.sequence)) {
    if (*relayed->target == *from) {
      send(relayed->asker, ack{.sequence = relayed->asker_sequence}, traffic::probe);
      probes_.end_relayed(answer.sequence);
    }
    return;
  }
  if (phase_ == phase::leaving && answer.sequence >= leave_->first_sequence) {
    std::erase_if(leave_->unconfirmed, [&](const member_ptr& member) { return *member == *from; });
    if (leave_->unconfirmed.empty()) continue_leave();
    return;
  }
  if (const auto answered = probes_.take(answer.sequence)) {
    const member_ptr& target = answered->target;
    awareness_.lower_score();
    if (*target != *from) begin_link_check(target);
    // If we consider the target suspect or unreachable, the target must hear this claim in order to refute it. A
    // `hello` carries no claims, so send a ping as well.
    if (const slot index = table_.find(*target);
        answered->is_hello && index != none && table_.at(index).state != claim_state::alive) {
      start_probe(index, /*is_urgent=*/false);
    }
  }
}

void participant::protocol::handle(const member_ptr& from, const ping_request& request) {
  if (request.name == self_->name && request.incarnation == self_->incarnation) {
    send(from, ack{.sequence = request.sequence}, traffic::probe);
    return;
  }
  const slot index = table_.find(request.name, request.incarnation);
  if (index == none || !probes_.can_relay()) {
    send(from, nack{.sequence = request.sequence, .refused = false}, traffic::probe);
    return;
  }
  const std::uint64_t sequence = ++sequence_;
  const member_ptr target = table_.at(index).member;
  probes_.add_relayed(sequence, {.asker = from, .asker_sequence = request.sequence, .target = target});
  if (table_.at(index).knows_us) {
    send(target, ping{.sequence = sequence}, traffic::probe);
  } else {
    send_without_updates(target, /*address=*/{}, target->incarnation,
                         hello{.purpose = hello_purpose::introduce, .sequence = sequence, .sender = own_sender_info()},
                         traffic::probe);
  }
  // If the target stays silent, this timer sends a `nack` before the asker times out (Lifeguard, section IV-A).
  set_timer(now_ + options_.probe_timeout * 4 / 5, timer_kind::relay_ends, sequence);
}

void participant::protocol::handle(const member_ptr& from, const nack& nack) {
  probes_.handle_nack(*from, nack);
  conclude_if_refused(nack.sequence);
}

}  // namespace muster::membership
