#include "muster/placement/region_actor.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/ranges.h>

#include "muster/message/inbound.hpp"

namespace muster::placement {
namespace {

/// How often this node sends its `status` again to members that have not confirmed it, and retries the messages that
/// wait for delivery.
constexpr std::chrono::milliseconds retry_interval{200};
/// The minimum time between two starts of a singleton. Without it, a singleton that fails at its start would restart in
/// a tight loop.
constexpr std::chrono::seconds restart_interval{1};
constexpr std::size_t failed_starts_max = 3;
constexpr duration stall_warning_delay = 25 * retry_interval;
constexpr duration sweep_interval_min = std::chrono::milliseconds{1};

std::string obstacle_of_node(const cluster::tenant_news& update, std::size_t reachable_count,
                             std::size_t needed_count) {
  const auto& members = *update.members;
  if (members.phase == cluster::phase::joining) return "it has not joined a cluster, because no seed has answered";
  if (!members.why_ended.empty()) return "it had to leave the cluster: " + members.why_ended;
  if (members.phase != cluster::phase::joined) return "it has left the cluster";
  if (reachable_count < needed_count) {
    return fmt::format("it reaches {} of the {} members that members_min and a majority of the seeds require",
                       reachable_count, needed_count);
  }
  if (!members.serves) return "it is not sure of a majority of the members; see cluster.keep-majority";
  if (!update.arbiter_obstacle.empty()) return update.arbiter_obstacle;
  return update.lease ? "" : "too few members have answered its pings lately";
}

}  // namespace

region_actor::region_actor(std::shared_ptr<dispatcher> region_dispatcher)
    : dispatcher_{std::move(region_dispatcher)}, setup_{dispatcher_->setup()}, core_{setup_.kind} {
  message::make_decodable<status>();
}

void region_actor::on_start(context& self) { self.every(retry_interval, region_timer::retry); }

// --- input ---

void region_actor::receive(context& self, region_message input) {
  std::visit([&](auto& item) { this->handle(self, item); }, input);
  self.call_when_drained();
}

void region_actor::handle(context& self, cluster::tenant_news& update) {
  update_host_conditions(self, update);
  // `silenced` are the unreachable members whose actors this node may take over.
  core_.handle_members(*update.members, update.silenced, update.possible_owners);
  if (update.lease != lease_) {
    lease_ = std::move(update.lease);
    core_.handle_lease(lease_ != nullptr);
    dispatcher_->set_lease(lease_);
  }
  if (update.leave_guard && !is_leaving_) {
    is_leaving_ = true;
    leave_guard_ = std::move(update.leave_guard);
    self.cancel(handover_timer_);
    handover_timer_ = self.after(setup_.options.handover_timeout, region_timer::handover_timeout);
  }
  if (update.members->phase == cluster::phase::ended) is_leaving_ = false;  // the node may join a cluster again
}

void region_actor::update_host_conditions(context& self, const cluster::tenant_news& update) {
  const std::size_t quorum = update.seed_count / 2 + 1;
  // The option `members_min` applies only until this node is first *admitted*, that is, allowed to run the actors.
  const std::size_t needed_count =
      core_.was_admitted() ? quorum : std::max(setup_.options.members_min.value_or(1), quorum);
  const auto reachable_count = std::ranges::count_if(update.members->members, &cluster::member::is_reachable);
  const bool has_enough_members = std::cmp_greater_equal(reachable_count, needed_count);
  core_.set_members_min(needed_count);
  request_lease_ = has_enough_members ? update.request_lease : nullptr;
  node_obstacle_ = obstacle_of_node(update, static_cast<std::size_t>(reachable_count), needed_count);
  const bool had_quorum = std::exchange(has_quorum_, std::cmp_greater_equal(reachable_count, quorum));
  const bool is_first_update = !std::exchange(has_had_update_, true);
  if (is_first_update ? !has_enough_members : had_quorum && !has_quorum_ && !is_leaving_) {
    self.write(
        event{severity::info, "waiting_for_members"}.with("name", setup_.name).with("members_min", needed_count));
  }
  // A node may run actors only under a *lease*. With `keep_majority`, the lease needs the votes of other members
  // (docs/internals/protocols/placement.md). Suppose that node A is cut off, and B and C restart. A's lease still rests
  // on the votes of the old B and C. The new B and C do not know about A, and form a second cluster. So they must run
  // no actors until those votes have expired, which `first_host_timer_` measures.
  //
  // The wait applies only to a *first host*: a node that sees no other member that may run the actors. Until the timer
  // fires, such a node starts the actors only if it sees as many members as there are seeds. The timer then lowers this
  // minimum to 0.
  //
  // The wait begins again with each new lease, because a second cluster may have formed while this node had no lease.
  const bool keeps_lease = update.lease != nullptr && update.lease == lease_;
  if (quorum > 1 && !keeps_lease) core_.suspect_second_cluster();
  if (has_enough_members && keeps_lease && first_host_timer_) return;
  core_.set_first_host_members_min(update.seed_count);
  if (first_host_timer_) self.cancel(*first_host_timer_);
  first_host_timer_.reset();
  if (has_enough_members && update.lease) {
    first_host_timer_ = self.after(update.majority_delay, region_timer::first_host_wait);
  }
}

void region_actor::handle(context& self, host_request& request) {
  has_factory_ = true;
  on_singleton_start_ = std::move(request.on_singleton_start);
  dispatcher_->host(std::move(request.factory), self.self());
  dispatcher_->set_lease(lease_);
  if (setup_.kind == layout::entities) {
    self.every(std::max(setup_.options.idle_timeout / local_actors::sweeps_per_timeout, sweep_interval_min),
               region_timer::idle_sweep);
  }
}

void region_actor::handle(context& self, const actor_ended& notice) {
  const bool has_failed_to_start = dispatcher_->handle_ended(notice);
  if (setup_.kind != layout::singleton) return;
  self.write(event{severity::info, "singleton_stopped"}.with("name", setup_.name));
  failed_starts_ = has_failed_to_start ? failed_starts_ + 1 : 0;
  if (failed_starts_ < failed_starts_max) return;
  failed_starts_ = 0;
  stands_aside_until_ = self.now() + restart_interval;
  self.write(
      event{severity::warning, "not_hosting"}
          .with("name", setup_.name)
          .with("why", fmt::format("the singleton has failed to start here {} times in a row", failed_starts_max)));
}

void region_actor::handle(context& self, region_timer timer) {
  switch (timer) {
    case region_timer::retry:
      core_.handle_retry();
      warn_of_obstacle(self);
      return warn_if_stalled(self);
    case region_timer::idle_sweep: dispatcher_->stop_idle(); return;
    case region_timer::allow_restart: has_just_started_singleton_ = false; return;
    case region_timer::first_host_wait: core_.set_first_host_members_min(0); return;
    case region_timer::handover_timeout:
      if (std::exchange(leave_guard_, nullptr) == nullptr) return;
      self.write(event{severity::warning, "handover_timed_out"}
                     .with("name", setup_.name)
                     .with("actors", dispatcher_->actor_count())
                     .with("waiting", dispatcher_->waiting_count()));
      return;
  }
}

// --- effects ---

void region_actor::on_drained(context& self) {
  if (has_factory_ && request_lease_) std::exchange(request_lease_, nullptr)();
  if (stands_aside_until_ <= self.now() && !core_.has_other_hosts()) stands_aside_until_.reset();
  // If the node has no quorum, its lease (the right to run actors) will expire, which stops the actors abruptly. So
  // give the actors up now, while they can still stop gracefully.
  core_.set_wants_to_host(has_factory_ && !is_leaving_ && has_quorum_ && !stands_aside_until_);
  while (apply(self, core_.poll_effects())) {
  }
  if (leave_guard_ && has_handed_over()) leave_guard_.reset();
}

bool region_actor::apply(context& self, ownership::effects effects) {
  dispatcher_->set_routes(effects.local, std::move(effects.remote));
  if (effects.local.none()) has_just_started_singleton_ = false;
  if (setup_.kind == layout::singleton && effects.local.any()) start_singleton(self);
  dispatcher_->flush();
  const slot_set stopped_slots = dispatcher_->vacate(effects.stopping);
  for (auto& [node, own_status] : effects.statuses) {
    // A failed send can be ignored, because the status is repeated.
    (void)message::remote_ref_of<status>(setup_.kernel, {node, setup_.path, any_incarnation})
        .try_tell(std::move(own_status));
  }
  core_.handle_stopped(stopped_slots);
  return stopped_slots.any();
}

void region_actor::start_singleton(context& self) {
  if (has_just_started_singleton_ || dispatcher_->actor_count() != 0) return;
  has_just_started_singleton_ = true;
  self.after(restart_interval, region_timer::allow_restart);
  if (const any_ref new_actor = dispatcher_->start_singleton()) {
    self.write(event{severity::info, "singleton_started"}.with("name", setup_.name).with("actor", new_actor.address()));
    on_singleton_start_(new_actor);
  }
}

void region_actor::warn_if_stalled(context& self) {
  const auto awaited_peers = core_.awaited_peers();
  stalled_for_ = awaited_peers.empty() ? duration{0} : stalled_for_ + retry_interval;
  if (stalled_for_ != stall_warning_delay) return;
  self.write(event{severity::warning, "placement_stalled"}
                 .with("name", setup_.name)
                 .with("awaited", fmt::format("{}", fmt::join(awaited_peers, ","))));
}

std::string region_actor::obstacle() const {
  if (!has_factory_) {
    if (dispatcher_->waiting_count() == 0 || core_.has_other_hosts()) return {};
    return "messages wait, but no member that it reaches has called host and may run the actors";
  }
  if (!node_obstacle_.empty() || core_.is_admitted()) return node_obstacle_;
  if (const auto awaited = core_.awaited_peers(); !awaited.empty()) {
    return fmt::format("it lacks the consent of {}", fmt::join(awaited, ", "));
  }
  return "it does not reach all seeds, so it waits for cluster.majority-delay";
}

void region_actor::warn_of_obstacle(context& self) {
  auto current = obstacle();
  obstructed_for_ = current.empty() ? duration{0} : obstructed_for_ + retry_interval;
  if (current.empty()) last_obstacle_.clear();
  if (obstructed_for_ < stall_warning_delay || current == last_obstacle_) return;
  last_obstacle_ = std::move(current);
  self.write(event{severity::warning, "not_hosting"}.with("name", setup_.name).with("why", last_obstacle_));
}

bool region_actor::has_handed_over() const {
  // If another node can take over the actors, the messages that wait on this node must be sent before this node leaves.
  return !core_.has_claims() && core_.is_confirmed() && (dispatcher_->waiting_count() == 0 || !core_.has_other_hosts());
}

}  // namespace muster::placement
