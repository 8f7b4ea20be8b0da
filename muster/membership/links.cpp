// *Link checks* find the members that this process cannot reach although other members can. The failure detector does
// not report such members, because they answer indirect probes.

#include "muster/membership/protocol.hpp"

namespace muster::membership {

void participant::protocol::begin_link_check(const member_ptr& target) {
  const slot index = table_.find(*target);
  if (index == none || !probes_.begin_link_check(index, target, now_)) return;
  set_timer(now_ + options_.probe_timeout, timer_kind::link_check, index);
}

void participant::protocol::continue_link_check(slot index) {
  if (phase_ == phase::leaving) return;
  const member_ptr target = probes_.continue_link_check(index, now_, out_.links);
  if (!target) return;
  set_timer(now_ + options_.probe_timeout, timer_kind::link_check, index);
  if (table_.at(index).knows_us) return send(target, ping{.sequence = ++sequence_}, traffic::probe);
  send_without_updates(target, /*address=*/{}, target->incarnation,
                       hello{.purpose = hello_purpose::introduce, .sequence = ++sequence_, .sender = own_sender_info()},
                       traffic::probe);
}

}  // namespace muster::membership
