#include "muster/placement/guest_region.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/message/inbound.hpp"

namespace muster::placement {
namespace {

/// After this long without a proxy, a guest treats all unreachable hosts as dead. It needs a timeout because only a
/// proxy can distinguish a dead host from an unreachable one.
constexpr std::chrono::milliseconds proxy_timeout{500};

}  // namespace

guest_region::guest_region(std::shared_ptr<dispatcher> region_dispatcher) : dispatcher_{std::move(region_dispatcher)} {
  message::make_decodable<proxy_status>();
  dispatcher_->take_told_slots();
}

void guest_region::on_start(context& self) { self.every(std::chrono::milliseconds{200}, guest_retry{}); }

void guest_region::receive(context& self, message_type input) {
  std::visit([&](auto& item) { this->handle(self, item); }, input);
  for (const auto& [member, told] : std::map{detaching_}) {
    if (!reaches(member)) end_detaching(member, ~slot_set{});
  }
  routes current;
  if (has_host() && detaching_.empty()) current.remote = {{proxy_.address().node, ~slot_set{}}};
  dispatcher_->set_routes(std::move(current));
  dispatcher_->flush();
  if (departure_.guard) advance_departure(self);
}

void guest_region::on_terminated(context& self, const terminated& /*notice*/) {
  drop_proxy(self);
  ask(self, circle::gateway);
}

void guest_region::on_stop(context& self) {
  drop_proxy(self);
  dispatcher_->close();
  for (const auto& [member, told] : std::map{detaching_}) end_detaching(member, ~slot_set{});
}

void guest_region::handle(context& self, cluster::lease_update& update) {
  members_ = std::move(update.members);
  if (update.leave_guard) {
    departure_ = {std::move(update.leave_guard),
                  actor_kernel::deadline_after(self.now(), setup_.options.handover_timeout),
                  setup_.kernel->stop_times().drained_by};
  }
  fail_stranded_asks();
  if (proxy_ && !reaches(proxy_.address().node)) drop_proxy(self);
  if (!proxy_) ask(self, circle::gateway);
}

void guest_region::handle(context& self, const cluster::path_answer& answer) {
  const auto& [node, path, incarnation] = answer.address;
  if (proxy_ || !reaches(node)) return;
  if (incarnation == cluster::no_actor || detaching_.contains(node)) {
    if (node.name == members_->gateway) ask(self, circle::others);
    return;
  }
  proxy_ = cluster::path_ref(setup_.kernel, {node, std::string{cluster::answer_prefix} + path, incarnation});
  self.watch(proxy_);
  send_request(node, /*detaches=*/false);
}

void guest_region::handle(context& /*self*/, proxy_status& received) {
  if (received.is_detached) end_detaching(received.from, received.lossy);
  if (proxy_ && proxy_.address().node != received.from) return;
  if (proxy_) is_attached_ = true;
  status_.reachable = std::move(received.reachable);
  status_.dead = std::move(received.dead);
  fail_stranded_asks();  // Do this before `hosts` is updated, because the asks went to the previous hosts.
  status_.hosts = std::move(received.hosts);
  dispatcher_->set_outage(std::move(received.outage));
}

void guest_region::handle(context& self, guest_retry) {
  for (const auto& [member, told] : detaching_) send_request(member, /*detaches=*/true);
  if (!has_host() && dispatcher_->waiting_count() != 0) {
    proxy_ ? send_request(proxy_.address().node, /*detaches=*/false) : ask(self, circle::gateway);
  }
  if (!proxy_ && self.now() >= proxy_dropped_at_ + proxy_timeout) {
    stranded_.fail_dead(*members_, /*dead=*/status_.hosts, setup_);
  }
}

void guest_region::ask(const context& self, circle asked) const {
  for (const cluster::member& candidate : members_->members) {
    if ((candidate.node.name == members_->gateway) != (asked == circle::gateway)) continue;
    (void)cluster::path_ref(setup_.kernel, {candidate.node, setup_.path, any_incarnation})
        .try_tell({self.self().address()});
  }
}

void guest_region::send_request(const actor_node& member, bool detaches) const {
  (void)message::remote_ref_of<proxy_request>(setup_.kernel, {member, setup_.path, any_incarnation})
      .try_tell({members_->self, detaches});
}

void guest_region::drop_proxy(context& self) {
  if (!proxy_) return;
  const actor_node member = proxy_.address().node;
  self.unwatch(std::exchange(proxy_, {}));
  proxy_dropped_at_ = self.now();
  dispatcher_->set_routes({});
  dispatcher_->set_outage({});
  const slot_set told = dispatcher_->take_told_slots();
  is_attached_ = false;
  // Skip the request to detach if this guest is leaving, and has no unconfirmed tells or waiting messages. The proxy
  // watches this actor, and notices when it stops.
  if (departure_.guard && told.none() && dispatcher_->waiting_count() == 0) return;
  detaching_.emplace(member, told);
  send_request(member, /*detaches=*/true);
}

void guest_region::end_detaching(const actor_node& member, const slot_set& lossy) {
  static constexpr actor_kernel::message_type unconfirmed{"messages that a proxy has not confirmed", {}};
  const auto former = detaching_.extract(member);
  if (!former || (former.mapped() & lossy).none()) return;
  setup_.kernel->dead_letter_sink().publish(cluster::path_ref(setup_.kernel, {member, setup_.path, any_incarnation}),
                                            unconfirmed, dead_letter_reason::may_have_arrived);
}

void guest_region::advance_departure(context& self) {
  const bool has_sent_all = dispatcher_->waiting_count() == 0;
  if (has_sent_all) drop_proxy(self);
  const bool awaits_confirmation =
      std::ranges::any_of(detaching_, [](const auto& entry) { return entry.second.any(); });
  const bool may_send = !has_sent_all && (has_host() || self.now() < departure_.host_awaited_until);
  if (!(awaits_confirmation || may_send) || self.now() >= departure_.deadline) departure_.guard = nullptr;
}

void guest_region::fail_stranded_asks() {
  std::set<actor_node> reachable = members_->reachable_nodes();
  std::erase_if(reachable, [&](const actor_node& node) { return !status_.reachable.contains(node); });
  stranded_.set_reachable(std::move(reachable), [&](const actor_node& lost) {
    const std::vector<actor_node> hosts{status_.hosts.begin(), status_.hosts.end()};
    const slot_set share = status_.hosts.contains(lost) ? share_of(setup_.kind, lost, hosts) : slot_set{};
    return dispatcher_->sent_asks([&](const route_table&, key_hash hash) { return share[slot_of(hash)]; });
  });
  stranded_.fail_dead(*members_, status_.dead, setup_);
}

bool guest_region::has_host() const noexcept { return is_attached_ && !status_.hosts.empty(); }

bool guest_region::reaches(const actor_node& node) const {
  const cluster::member* const found = members_->find(node);
  return found != nullptr && found->is_reachable && !found->has_broken_link;
}

}  // namespace muster::placement
