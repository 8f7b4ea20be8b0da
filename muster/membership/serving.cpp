#include <chrono>
#include <utility>
#include <vector>

#include "muster/membership/protocol.hpp"

namespace muster::membership {

claim participant::protocol::claim_of(const vote_tracker::statement& statement) const {
  using fact = vote_tracker::statement::fact;
  const member& member = *statement.subject;
  if (statement.kind == fact::removed) return final_claim(member, claim_state::removed);
  return {.state = statement.kind == fact::unreachable ? claim_state::unreachable : claim_state::alive,
          .name = member.name,
          .incarnation = member.incarnation,
          .counter = table_.at(table_.find(member)).counter,
          .address = statement.with_address ? std::string_view{member.address} : std::string_view{},
          .meta = statement.with_address ? byte_view{member.meta} : byte_view{}};
}

claim participant::protocol::final_claim(const member& member, claim_state state) const {
  const auto horizon = std::chrono::duration_cast<std::chrono::seconds>(options_.removed_horizon);
  return {.state = state,
          .name = member.name,
          .incarnation = member.incarnation,
          .ttl_s = static_cast<std::uint32_t>(horizon.count())};
}

void participant::protocol::ask_for_vote(slot index) {
  const auto& voter = table_.at(index);
  // Stamp the request with the real time, so that the vote expires even while this process is paused. `now_` excludes
  // pauses.
  majority_lease::vote_request request{.sequence = ++sequence_, .sent_at = now_with_pauses_, .is_ping = voter.knows_us};
  if (!request.is_ping) {
    // The voter may not know us yet and would then drop a ping, so ask with a `hello`.
    send_without_updates(
        voter.member, /*address=*/{}, voter.member->incarnation,
        hello{.purpose = hello_purpose::introduce, .sequence = request.sequence, .sender = own_sender_info()},
        traffic::probe);
    return majority_lease_->record_request(index, std::move(request));
  }
  // Include our current refutation counter, so that the voter can discard the claims that call us suspect or
  // unreachable and that we have already refuted.
  const claim own_claim{.state = claim_state::alive,
                        .name = self_->name,
                        .incarnation = self_->incarnation,
                        .counter = table_.at(member_table::self).counter};
  // If we consider the voter suspect or unreachable, `send` adds a claim that says so. Leave room for that claim.
  const auto accusation = accusation_of(index);
  std::size_t bytes_left =
      update_bytes_max() - encoded_bytes(own_claim) - (accusation ? encoded_bytes(*accusation) : 0);
  std::vector<claim> claims;
  for (auto& statement : majority_lease_->votes().statements_for(*voter.member, now_with_pauses_)) {
    const claim statement_claim = claim_of(statement);
    if (encoded_bytes(statement_claim) > bytes_left) {
      request.is_partial = true;
      continue;
    }
    bytes_left -= encoded_bytes(statement_claim);
    claims.push_back(statement_claim);
    request.statements.push_back(std::move(statement));
  }
  send(voter.member, ping{.sequence = request.sequence}, traffic::probe, own_claim, claims);
  majority_lease_->record_request(index, std::move(request));
}

std::vector<claim> participant::protocol::record_ping_and_list_corrections(const member& from,
                                                                           std::span<const claim> updates) {
  std::vector<claim> corrections;
  std::vector<std::uint64_t> mentioned;
  for (const claim& claim : updates) {
    if (is_final(claim.state)) continue;
    if (const slot index = table_.find(claim.name, claim.incarnation); index != none) {
      const auto& entry = table_.at(index);
      mentioned.push_back(entry.member->key);
      if (claim.state == claim_state::unreachable && claim.counter < entry.counter) {
        corrections.push_back({.state = entry.state == claim_state::suspect ? claim_state::alive : entry.state,
                               .name = claim.name,
                               .incarnation = claim.incarnation,
                               .counter = entry.counter});
      }
    } else if (const auto* record = departed_.find(claim.name, claim.incarnation)) {
      corrections.push_back(final_claim(*record->member, record->state));
    }
  }
  if (table_.find(from) != none) majority_lease_->votes().handle_ping(from, mentioned);
  return corrections;
}

std::optional<claim> participant::protocol::refusal_of_support(const member& asker) const {
  if (phase_ != phase::leaving && table_.find(asker) != none && majority_lease_->may_support(asker, now_with_pauses_)) {
    return std::nullopt;
  }
  // Refuse the vote by calling the asker unreachable. The asker refutes this claim by raising its own counter above the
  // counter in the claim. We always send counter 0, so even repeated refusals make the asker raise its counter at most
  // once.
  return claim{.state = claim_state::unreachable, .name = asker.name, .incarnation = asker.incarnation, .counter = 0};
}

void participant::protocol::update_lease() {
  if (!majority_lease_ || phase_ == phase::ended) return;
  const bool is_staying = phase_ != phase::leaving;
  if (is_staying) {
    for (const slot index : majority_lease_->due(now_with_pauses_)) ask_for_vote(index);
  }
  const auto changes = majority_lease_->update(now_with_pauses_);
  if (changes.serves) out_.serves = changes.serves;
  // Report the members that have certainly stopped serving (are *silenced*), so that their work can be taken over.
  for (const slot index : changes.silenced) out_.silenced.push_back(table_.at(index).member);
  for (const slot index : changes.to_probe) start_probe(index, /*is_urgent=*/true);
  if (changes.must_rejoin && is_staying) {
    request_rejoin(
        self_->incarnation, /*invited_by=*/{},
        "a removed member may still be running, and may have taken over the singletons and entities of this process");
  }
}

}  // namespace muster::membership
