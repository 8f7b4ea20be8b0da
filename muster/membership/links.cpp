// Finds the members that this process cannot reach although other members can. Indirect probes keep them alive.

#include "muster/membership/protocol.hpp"

namespace muster::membership {

void participant::protocol::begin_link_check(const member_ptr& target) {
  const slot index = table_.find(*target);
  const instant next_ping_at = now_ + options_.probe_timeout;
  if (index == none || !link_checks_.try_emplace(index, link_check{target, now_, next_ping_at}).second) return;
  set_timer(next_ping_at, timer_kind::link_check, index);
}

void participant::protocol::continue_link_check(slot index) {
  const auto found = link_checks_.find(index);
  if (found == link_checks_.end() || found->second.next_ping_at > now_ || phase_ == phase::leaving) return;
  link_check& check = found->second;
  if (!check.is_broken && check.began_at + options_.suspicion_time <= now_) {
    check.is_broken = true;
    out_.links.push_back({check.target, /*is_broken=*/true});
  }
  check.next_ping_at = now_ + options_.probe_timeout;
  set_timer(check.next_ping_at, timer_kind::link_check, index);
  if (table_.at(index).knows_us) return send(check.target, ping{.sequence = ++sequence_}, traffic::probe);
  send_without_news(check.target, /*address=*/{}, check.target->incarnation,
                    hello{.purpose = hello_purpose::introduce, .sequence = ++sequence_, .sender = own_introduction()},
                    traffic::probe);
}

void participant::protocol::end_link_check(slot index) {
  const auto ended = link_checks_.extract(index);
  if (ended && ended.mapped().is_broken) out_.links.push_back({ended.mapped().target, /*is_broken=*/false});
}

}  // namespace muster::membership
