#include "muster/placement/guest_region.hpp"

#include <chrono>
#include <utility>

namespace muster::placement {

void guest_region::on_start(context& self) { self.every(std::chrono::milliseconds{200}, guest_retry{}); }

void guest_region::receive(context& self, message_type input) {
  std::visit([&](auto& item) { this->handle(self, item); }, input);
  dispatcher_->flush();
  if (dispatcher_->waiting_count() == 0 || self.now() >= leave_by_) leave_guard_ = nullptr;
}

void guest_region::on_terminated(context& self, const terminated& /*notice*/) { drop_proxy(self); }

void guest_region::handle(context& self, cluster::tenant_news& update) {
  members_ = std::move(update.members);
  if (update.leave_guard) {
    leave_guard_ = std::move(update.leave_guard);
    leave_by_ = actor_kernel::deadline_after(self.now(), setup_.options.handover_timeout);
  }
  if (!proxy_ || !reaches(proxy_.address().node)) drop_proxy(self);
}

void guest_region::handle(context& self, const cluster::path_answer& answer) {
  const auto& [node, path, incarnation] = answer.address;
  if (proxy_ || !reaches(node)) return;
  if (incarnation == cluster::no_actor) {
    if (node.name == members_->gateway) ask(self, circle::others);
    return;
  }
  proxy_ = cluster::path_ref(setup_.kernel, {node, std::string{cluster::answer_prefix} + path, incarnation});
  self.watch(proxy_);
  dispatcher_->set_routes({.remote = {{node, ~slot_set{}}}});
}

void guest_region::handle(context& self, guest_retry) {
  if (!proxy_ && dispatcher_->waiting_count() != 0) ask(self, circle::gateway);
}

void guest_region::ask(const context& self, circle asked) const {
  for (const cluster::member& candidate : members_->members) {
    if ((candidate.node.name == members_->gateway) != (asked == circle::gateway)) continue;
    (void)cluster::path_ref(setup_.kernel, {candidate.node, setup_.path, any_incarnation})
        .try_tell({self.self().address()});
  }
}

void guest_region::drop_proxy(context& self) {
  if (proxy_) self.unwatch(std::exchange(proxy_, {}));
  dispatcher_->set_routes({});
  ask(self, circle::gateway);
}

bool guest_region::reaches(const actor_node& node) const {
  const cluster::member* const found = members_->find(node);
  return found != nullptr && found->is_reachable && !found->has_broken_link;
}

}  // namespace muster::placement
