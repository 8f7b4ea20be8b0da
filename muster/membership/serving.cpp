#include <chrono>
#include <utility>
#include <vector>

#include "muster/membership/protocol.hpp"

namespace muster::membership {

claim participant::protocol::claim_of(const vote_ledger::statement& stated) const {
  using fact = vote_ledger::statement::fact;
  const member& member = *stated.subject;
  if (stated.kind == fact::removed) return final_claim(member, claim_state::removed);
  return {.state = stated.kind == fact::unreachable ? claim_state::unreachable : claim_state::alive,
          .name = member.name,
          .incarnation = member.incarnation,
          .counter = table_.at(table_.find(member)).counter,
          .address = stated.with_address ? std::string_view{member.address} : std::string_view{},
          .meta = stated.with_address ? byte_view{member.meta} : byte_view{}};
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
  majority_lease::vote_request asked{.sequence = ++sequence_, .sent_at = driver_now_, .is_ping = voter.knows_us};
  if (!asked.is_ping) {
    // The voter may not know us yet and would drop a ping.
    send_handshake(voter.member, {}, voter.member->incarnation,
                   hello{.purpose = hello_purpose::introduce, .sequence = asked.sequence, .sender = introduce()},
                   traffic::probe);
    return lease_->record_request(index, std::move(asked));
  }
  // A member raises its counter to refute a claim that it is suspect or unreachable. Sending our current counter shows
  // the voter which of these claims are out of date.
  const claim own{.state = claim_state::alive,
                  .name = self_->name,
                  .incarnation = self_->incarnation,
                  .counter = table_.at(member_table::self).counter};
  const auto accusation = accusation_of(index);
  std::size_t space = news_bytes_max() - encoded_bytes(own) - (accusation ? encoded_bytes(*accusation) : 0);
  std::vector<claim> claims;
  for (auto& stated : lease_->votes().statements_for(*voter.member, driver_now_)) {
    const claim next = claim_of(stated);
    if (encoded_bytes(next) > space) {
      asked.is_partial = true;
      continue;
    }
    space -= encoded_bytes(next);
    claims.push_back(next);
    asked.statements.push_back(std::move(stated));
  }
  send(voter.member, ping{.sequence = asked.sequence}, traffic::probe, own, claims);
  lease_->record_request(index, std::move(asked));
}

std::vector<claim> participant::protocol::review_ping(const member& from, std::span<const claim> news) {
  std::vector<claim> corrections;
  std::vector<std::uint64_t> mentioned;
  for (const claim& claim : news) {
    if (is_final(claim.state)) continue;
    if (const slot index = table_.find(claim.name, claim.incarnation); index != none) {
      const auto& known = table_.at(index);
      mentioned.push_back(known.member->key);
      if (claim.state == claim_state::unreachable && claim.counter < known.counter) {
        corrections.push_back({.state = known.state == claim_state::suspect ? claim_state::alive : known.state,
                               .name = claim.name,
                               .incarnation = claim.incarnation,
                               .counter = known.counter});
      }
    } else if (const auto* gone = departed_.find(claim.name, claim.incarnation)) {
      corrections.push_back(final_claim(*gone->member, gone->state));
    }
  }
  if (table_.find(from) != none) lease_->votes().handle_ping(from, mentioned);
  return corrections;
}

std::optional<claim> participant::protocol::refusal_of_support(const member& asker) const {
  if (phase_ != phase::leaving && table_.find(asker) != none && lease_->may_support(asker, driver_now_)) {
    return std::nullopt;
  }
  // Refuse the vote by calling the asker unreachable. The asker refutes such a claim by raising its own counter above
  // the claim's. This claim always has counter 0, so even repeated refusals make the asker raise its counter at most
  // once.
  return claim{.state = claim_state::unreachable, .name = asker.name, .incarnation = asker.incarnation, .counter = 0};
}

void participant::protocol::update_lease() {
  if (!lease_ || phase_ == phase::ended) return;
  const bool stays = phase_ != phase::leaving;
  if (stays) {
    for (const slot index : lease_->due(driver_now_)) ask_for_vote(index);
  }
  const auto news = lease_->update(driver_now_);
  if (news.serves) out_.serves = news.serves;
  for (const slot index : news.silenced) out_.silenced.push_back(table_.at(index).member);
  if (news.must_rejoin && stays) {
    request_rejoin(self_->incarnation, {}, "a removed member may have taken over the work of this incarnation");
  }
}

}  // namespace muster::membership
