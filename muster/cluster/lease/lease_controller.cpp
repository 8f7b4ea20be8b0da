#include "muster/cluster/lease/lease_controller.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace muster::cluster {

void lease_controller::add(actor_ref<lease_update> lease_holder) {
  lease_holders_.push_back(std::move(lease_holder));
  update_lease();
  notify_lease_holders();
}

void lease_controller::renew_lease() {
  if (!lease_holders_.empty() && update_lease()) notify_lease_holders();
}

void lease_controller::handle_connection_refused(std::string_view address) {
  if (lease_holders_.empty()) return;
  const auto snapshot = core_.members();
  const auto found = std::ranges::find(snapshot->members, address, &member::address);
  const bool is_new = found == snapshot->members.end()
                          ? handle_vacated(address)
                          : refusing_.insert_or_assign(found->node, clock_.now()).second && !found->is_reachable;
  if (is_new) notify_lease_holders();
}

bool lease_controller::handle_vacated(std::string_view address) {
  const auto found = std::ranges::find(removed_, address, &std::pair<std::string, actor_node>::first);
  if (found == removed_.end()) return false;
  exited_.insert(found->second);
  removed_.erase(found);
  return true;
}

duration lease_controller::vote_time() const noexcept {
  // A vote must outlast a pause that the failure detector tolerates.
  return std::max(core_.majority_delay(), 5 * core_.settings().membership.suspicion_time) / 2;
}

void lease_controller::set_holds_readiness(bool holds_readiness) {
  if (std::exchange(holds_readiness_, holds_readiness) != holds_readiness && !lease_holders_.empty()) {
    notify_lease_holders();
  }
}

void lease_controller::handle_effects(const ready& effects) {
  if (lease_holders_.empty() || (!effects.members_changed && effects.registrations.nodes.empty())) return;
  for (const member_event& change : effects.events) {
    // A member that has stayed reachable for long after a refusal had not exited.
    const auto refusal = refusing_.extract(change.node);
    if (refusal && change.kind == member_event_kind::unreachable && clock_.now() - refusal.mapped() < vote_time()) {
      refusing_.emplace(change.node, refusal.mapped());
    }
    if (change.kind == member_event_kind::left) exited_.insert(change.node);
    if (change.kind == member_event_kind::removed) removed_.emplace_back(change.address, change.node);
    if (removed_.size() > core_.settings().membership.former_addresses_max) removed_.pop_front();
    // The same incarnation can return, after both sides of a partition have forgotten its removal.
    if (change.kind == member_event_kind::up && handle_vacated(change.address)) exited_.erase(change.node);
  }
  update_lease();
  notify_lease_holders();
}

bool lease_controller::handle_lost(const lost_message& message) const {
  for (const auto& lease_holder : lease_holders_) {
    if (message.request || !message.to.path.starts_with(lease_holder.path() + '/')) continue;
    if (const auto owner = lease_holder.as<lease_holder_lost_tell>()) {
      owner->tell({message.to.path.substr(lease_holder.path().size() + 1)});
    }
  }
  // Find the sending lease holder by the recipient's path. This works because a lease holder sends to the lease holders
  // at its own path on other nodes.
  const auto sender = std::ranges::find(lease_holders_, message.to.path, &any_ref::path);
  if (sender == lease_holders_.end()) return false;
  if (const auto lease_holder = sender->as<lease_holder_absent>();
      lease_holder && message.reason == dead_letter_reason::stopped) {
    lease_holder->tell({message.to.node});
  }
  return true;
}

void lease_controller::hand_over(std::function<void()> on_done) {
  if (std::exchange(is_handing_over_, true)) return;
  // The guard owns nothing. Releasing its last copy calls `on_done`.
  const std::shared_ptr<void> guard{this, [done = std::move(on_done)](void*) { done(); }};
  leave_guard_ = guard;
  notify_lease_holders();
}

void lease_controller::end() {
  if (arbitration_ && !has_ended_) arbitration_->handle_leave(clock_.now());
  has_ended_ = true;
  leave_guard_.reset();
  renew_lease();
}

void lease_controller::handle_lease_request(const std::string& lease_holder_path) {
  first_calls_.try_emplace(lease_holder_path, arbitration_->refresh());
  update_lease();
  notify_lease_holders();
}

void lease_controller::handle_answer(const result<arbiter::record>& answer) {
  arbitration_->handle_answer(answer, clock_.now());
  update_lease();
  notify_lease_holders();
}

bool lease_controller::update_lease() {
  const auto previous_lease = lease_;
  const instant now = clock_.now();
  const bool is_member = !has_ended_ && core_.phase() == phase::joined && core_.view() != view_state::gathering;
  // With `keep_majority`, a majority of the current members is not enough for the lease. A cluster can shrink to one
  // node, and the other nodes could then restart as a second cluster with its own majority. So the lease also needs a
  // quorum: more votes than half the number of configured seed nodes. This node votes for itself; others vote by
  // answering its pings. For example, three nodes that are all seeds need two votes, so a lone node has no quorum.
  if (is_member) quorum_until_ = std::max(quorum_until_, core_.quorum_expiry());
  // With `keep_majority`, this node *serves* (may do its work) only while a majority of the members answers it.
  instant expiry = is_member ? std::min(core_.serves_until(now), quorum_until_) : now;
  if (arbitration_) {
    arbitration_->handle_self(core_.self(), /*wants_lease=*/expiry > now && !first_calls_.empty(), now);
    expiry = std::min(expiry, arbitration_->expiry());
  }
  if (lease_ && (expiry <= now || lease_->has_expired(clock_) || lease_incarnation_ != core_.self().incarnation)) {
    std::exchange(lease_, nullptr)->set_expiry(instant::min());
  }
  if (expiry > now) {
    if (!lease_) lease_ = std::make_shared<actor_kernel::lease>();
    lease_->set_expiry(expiry);
    lease_incarnation_ = core_.self().incarnation;
  }
  return lease_ != previous_lease;
}

void lease_controller::notify_lease_holders() {
  std::set<actor_node> dead{std::from_range, std::views::keys(refusing_)};
  std::erase_if(dead, [&](const actor_node& node) { return core_.is_reachable(node); });
  const bool hosts_decide = !arbitration_ && !core_.settings().membership.keep_majority;
  // `silenced` lists the members whose work the lease holders may take over. If this node has lost the majority,
  // `serves()` is false and `reported_unreachable()` lists all other members, although they may still run their work.
  // So `silenced` stays empty in that case.
  const lease_update update{.members = core_.members(),
                            .silenced = core_.serves() ? core_.reported_unreachable() : std::set<actor_node>{},
                            .lease = lease_,
                            .leave_guard = leave_guard_.lock(),
                            .seed_count = core_.seed_count(),
                            .majority_delay = core_.majority_delay(),
                            .message_bytes_max = core_.settings().frame_bytes_max,
                            .dead = std::move(dead),
                            .holds_readiness = holds_readiness_,
                            .exited = std::exchange(exited_, {}),
                            .host_lease_time = hosts_decide ? vote_time() : duration{0}};
  if (!arbitration_) {
    for (const auto& lease_holder : lease_holders_) lease_holder.tell(update);
    return;
  }
  // Give `arbitration_` every set of reachable members that the lease holders see. A lease holder may let any of these
  // members take over work, so `arbitration_` must count them as possible owners.
  arbitration_->handle_reachable(update.members->reachable_nodes());
  for (const auto& lease_holder : lease_holders_)
    lease_holder.tell(with_arbitration(update, std::string{lease_holder.path()}));
}

lease_update lease_controller::with_arbitration(lease_update update, const std::string& lease_holder_path) const {
  const auto first_call = first_calls_.find(lease_holder_path);
  const bool has_requested = first_call != first_calls_.end();
  if (!has_requested) update.request_lease = std::bind_front(on_lease_request_, lease_holder_path);
  if (!has_requested || arbitration_->answered_call() < first_call->second) update.lease = nullptr;
  if (update.lease) {
    update.possible_owners = arbitration_->possible_owners();
  } else {
    update.arbiter_blocker = arbitration_->blocker();
  }
  return update;
}

}  // namespace muster::cluster
