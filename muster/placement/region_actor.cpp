#include "muster/placement/region_actor.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/ranges.h>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/work_drain.hpp"
#include "muster/membership/seed_wait.hpp"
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
/// How often a handoff checks which actors are still running. Most actors stop within this time. The keys of slower
/// actors stay on this node, so that the rest of their slots can move.
constexpr std::chrono::milliseconds review_interval{10};
/// A vote is applied at once if the actors' lease would otherwise expire within this time.
constexpr duration lease_margin = 5 * retry_interval;
/// How long a leaving member waits for unresponsive guests that use it as their proxy.
constexpr std::chrono::milliseconds guests_timeout{500};
/// A handoff makes *progress* each time that this many actors have ended. While it does, it is short of CPU time, and
/// is not just waiting for a few slow actors.
constexpr std::size_t progress_actors = 256;
constexpr duration sweep_interval_min = std::chrono::milliseconds{1};

actor_ref<proxy_status> region_of_guest(const region_setup& setup, const actor_node& guest) {
  return message::remote_ref_of<proxy_status>(setup.kernel, {guest, setup.path, any_incarnation});
}

std::string blocker_of_node(const cluster::lease_update& update, std::size_t reachable_count,
                            std::size_t needed_count) {
  const auto& members = *update.members;
  if (members.phase == cluster::phase::joining) {
    return "this node has not joined a cluster, because no seed has answered";
  }
  if (!members.why_ended.empty()) return "this node had to leave the cluster: " + members.why_ended;
  if (members.phase != cluster::phase::joined) return "this node has left the cluster";
  if (members.view == cluster::view_state::gathering) {
    return "this node has just joined, and is still waiting for answers from other members";
  }
  if (reachable_count < needed_count) {
    return fmt::format(
        "this node reaches {} of the {} members that it needs (set by members_min and, with "
        "cluster.keep-majority, by a majority of the seeds); start the missing nodes, or check the network",
        reachable_count, needed_count);
  }
  if (!members.serves) {
    return "this node cannot confirm that it reaches a majority of the members, which cluster.keep-majority requires; "
           "check the other members and the network";
  }
  if (!update.arbiter_blocker.empty()) return update.arbiter_blocker;
  return update.lease ? "" : "this node has no quorum, because too few members answer its pings; check the network";
}

}  // namespace

region_actor::region_actor(std::shared_ptr<dispatcher> region_dispatcher)
    : dispatcher_{std::move(region_dispatcher)},
      setup_{dispatcher_->setup()},
      core_{setup_.kind},
      majority_{setup_.options.allows_split_brain} {
  message::make_decodable<status>();
  message::make_decodable<proxy_request>();
}

void region_actor::on_start(context& self) { self.every(retry_interval, region_timer::retry); }

// --- input ---

void region_actor::receive(context& self, region_message input) {
  // A heartbeat usually only renews a vote. The next `retry` applies all such votes together, if the lease can wait.
  const status* const received = std::get_if<status>(&input);
  const bool can_wait = received != nullptr && self.now() < defers_votes_until_ && core_.is_repetition(*received);
  std::visit([&](auto& item) { this->handle(self, item); }, input);
  if (!can_wait) self.call_when_drained();
}

void region_actor::handle(context& self, cluster::lease_update& update) {
  stranded_.set_reachable(update.members->reachable_nodes(), [&](const actor_node& lost) {
    return dispatcher_->sent_asks([&](const route_table& table, key_hash hash) { return table.is_at(hash, lost); });
  });
  stranded_.fail_dead(*update.members, update.dead, setup_);
  proxy_.handle_lease_update(update);
  update_host_conditions(self, update);
  if (!members_ || is_syncing()) handover_.hosts_until = self.now() + membership::seed_wait::length + retry_interval;
  members_ = update.members;
  offer_ = update.holds_readiness ? ownership::offer::if_alone : ownership::offer::always;
  majority_.handle_lease_update(update, self.now());
  silenced_ = std::move(update.silenced);
  possible_owners_ = std::move(update.possible_owners);
  update_peers();
  if (update.lease != lease_) {
    lease_ = std::move(update.lease);
    core_.handle_lease(lease_ != nullptr);
    dispatcher_->set_lease(actors_lease_ = nullptr);
  }
  // Limit the list of pinned keys (whose actors are still finishing here) to a quarter of the maximum message size.
  pinned_count_max_ = update.message_bytes_max / 4 / pinned_key::encoded_bytes;
  if (update.leave_guard && departure_ == departure::none) {
    departure_ = departure::awaits_guests;
    leave_guard_ = std::move(update.leave_guard);
    handover_.backlogs_until = setup_.kernel->stop_times().work_drained_by;
    handover_.guests_until = setup_.kernel->stop_times().stall_deadline;
    dispatcher_->take_guest_traffic();
    self.after(guests_timeout, region_timer::guests_wait);
  }
  // Once the node has left, reset `departure_`, because the actor system may join a cluster again.
  if (update.members->phase == cluster::phase::ended) departure_ = departure::none;
  dispatcher_->set_throttles_guests(departure_ == departure::none);
}

void region_actor::update_peers() {
  std::set<actor_node> without_lease = silenced_;
  without_lease.insert_range(excluded_);
  core_.handle_members(*members_, without_lease, possible_owners_);
}

void region_actor::handle(context& self, const status& received) {
  core_.handle_status(received);
  majority_.handle_status(received, self.now());
}

void region_actor::handle(context& self, const proxy_request& request) {
  if (!cluster::is_guest_name(request.from.name)) return;
  proxy_.handle_request(request);
  self.watch(region_of_guest(setup_, request.from));
}

void region_actor::on_terminated(context& self, const terminated& notice) {
  proxy_.handle_guest_gone(notice.ref.address().node);
  self.call_when_drained();
}

void region_actor::begin_departure(context& self) {
  if (departure_ != departure::awaits_guests) return;
  departure_ = departure::awaits_successor;
  start_handover_timer(self);
  self.after(retry_interval, region_timer::successor_wait);
}

void region_actor::start_handover_timer(context& self) {
  self.cancel(handover_.timer);
  handover_.timer = self.after(setup_.options.handover_timeout, region_timer::handover_timeout);
}

void region_actor::begin_draining(context& self) {
  if (departure_ != departure::awaits_successor) return;
  departure_ = departure::drains;
  self.cancel(handover_.timer);
  auto& times = stop_times_.emplace(setup_.kernel->stop_times());
  // Shorten the wait for this node's unfinished work, to leave time for the handoff.
  times.work_drained_by = actor_kernel::deadline_after(times.stall_deadline, times.stall_time);
  actor_kernel::drain_work(setup_.kernel, times, actor_kernel::placed_actors::included,
                           [region = self.self()] { region.tell(node_drained{}); });
}

void region_actor::handle(context& self, const node_drained&) {
  if (departure_ != departure::drains) return;
  departure_ = departure::serves_peers;
  self.after(stop_times_->work_drained_by - self.now(), region_timer::peers_wait);
}

void region_actor::begin_handover(context& self) {
  if (departure_ != departure::serves_peers) return;
  departure_ = departure::hands_over;
  start_handover_timer(self);
  if (has_factory_) dispatcher_->stop_stalled(*stop_times_);
}

void region_actor::advance_departure(context& self) {
  using refusal = dispatcher::refusal;
  const bool lacks_successor = !core_.has_other_hosts() && !is_syncing();
  if (lacks_successor && (has_factory_ || core_.has_claiming_peers())) begin_draining(self);
  if (!has_factory_ || !core_.is_needed_by_peers()) begin_handover(self);

  core_.set_needs_actors(departure_ == departure::awaits_successor || departure_ == departure::drains);
  const bool awaits_successor = has_quorum_ && is_leaving() && departure_ != departure::hands_over;
  core_.set_awaits_successor(awaits_successor);
  core_.set_stands_in(awaits_successor && has_factory_);
  const refusal without_successor = departure_ == departure::hands_over ? refusal::unroutable
                                    : departure_ >= departure::drains   ? refusal::outsiders
                                                                        : refusal::none;
  dispatcher_->set_refusal(lacks_successor ? without_successor : refusal::none);
}

void region_actor::update_host_conditions(context& self, const cluster::lease_update& update) {
  const std::size_t quorum = update.seed_count / 2 + 1;
  // The option `members_min` applies only until this node is first *admitted*, that is, allowed to run the actors.
  const std::size_t needed_count =
      core_.was_admitted() ? quorum : std::max(setup_.options.members_min.value_or(1), quorum);
  const auto reachable_count = std::ranges::count_if(update.members->members, &cluster::member::is_reachable);
  const bool has_enough_members = std::cmp_greater_equal(reachable_count, needed_count);
  core_.set_members_min(needed_count);
  request_lease_ = has_enough_members ? update.request_lease : nullptr;
  blocker_.of_node = blocker_of_node(update, static_cast<std::size_t>(reachable_count), needed_count);
  const bool had_quorum = std::exchange(has_quorum_, std::cmp_greater_equal(reachable_count, quorum));
  const bool is_first_update = !members_;
  if (is_first_update ? !has_enough_members : had_quorum && !has_quorum_ && !is_leaving()) {
    self.write(
        event{severity::info, "waiting_for_members"}.with("name", setup_.name).with("members_min", needed_count));
  }
  // A node may run actors only under a *lease*. With `keep_majority`, the lease needs the votes of other members
  // (docs/internals/protocols/placement.md). Suppose that node A is partitioned, and B and C restart. A's lease still
  // rests on the votes of the old B and C. The new B and C do not know about A, and form a second cluster. So they must
  // run no actors until those votes have expired, which `first_host_timer_` measures.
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
  if (setup_.kind == layout::entities) {
    self.every(std::max(setup_.options.idle_timeout / local_actors::sweeps_per_timeout, sweep_interval_min),
               region_timer::idle_sweep);
  }
}

void region_actor::handle(context& self, const actor_ended& notice) {
  const bool has_failed_to_start = dispatcher_->handle_ended(notice);
  if (++ended_count_ % progress_actors == 0) progressed_at_ = self.now();
  if (setup_.kind != layout::singleton) return;
  self.write(event{severity::info, "singleton_stopped"}.with("name", setup_.name));
  failed_starts_ = has_failed_to_start ? failed_starts_ + 1 : 0;
  if (failed_starts_ < failed_starts_max) return;
  failed_starts_ = 0;
  hosting_paused_until_ = self.now() + restart_interval;
  self.write(
      event{severity::warning, "not_hosting"}
          .with("name", setup_.name)
          .with("why", fmt::format("the singleton has failed to start here {} times in a row", failed_starts_max))
          .with("message",
                "the singleton keeps failing to start on this node, which leaves it to other hosts for now; see the "
                "actor_failed events for the cause"));
}

void region_actor::handle(context& self, region_timer timer) {
  switch (timer) {
    case region_timer::retry:
      core_.handle_retry();
      if (progressed_at_ <= self.now() - retry_interval) core_.allow_next_batch();
      if (majority_.take_heartbeat(self.now())) core_.handle_heartbeat();
      warn_of_blocker(self);
      warn_of_destroyed_coroutines(self);
      return warn_if_stalled(self);
    case region_timer::idle_sweep: dispatcher_->stop_idle(); return;
    case region_timer::allow_restart: has_just_started_singleton_ = false; return;
    case region_timer::first_host_wait: core_.set_first_host_members_min(0); return;
    case region_timer::review_pinned: review_ = review::due; return;
    case region_timer::guests_wait:
      if (!dispatcher_->take_guest_traffic() || self.now() >= handover_.guests_until) return begin_departure(self);
      self.after(guests_timeout, region_timer::guests_wait);
      return;
    case region_timer::successor_wait:
      if (core_.has_local_slots()) begin_draining(self);
      return;
    case region_timer::peers_wait: return begin_handover(self);
    case region_timer::handover_timeout:
      if (self.now() < handover_.backlogs_until && is_handover_advancing(self.now())) {
        handover_.timer = self.after(retry_interval, region_timer::handover_timeout);
        return;
      }
      if (std::exchange(leave_guard_, nullptr) == nullptr) return;
      self.write(event{severity::warning, "handover_timed_out"}
                     .with("name", setup_.name)
                     .with("actors", dispatcher_->actor_count())
                     .with("waiting", dispatcher_->waiting_count())
                     .with("message",
                           "this node is leaving before its handoff has finished, so messages may be lost; look for a "
                           "blocked handler, or raise placement_options::handover_timeout"));
      return;
  }
}

// --- effects ---

void region_actor::on_drained(context& self) {
  if (!proxy_.has_attached_guests()) begin_departure(self);
  if (has_factory_ && request_lease_) std::exchange(request_lease_, nullptr)();
  if (hosting_paused_until_ <= self.now() && !core_.has_other_hosts()) hosting_paused_until_.reset();
  // If the node has no quorum, its lease (the right to run actors) will expire, which stops the actors abruptly. So
  // give the actors up now, while they can still stop gracefully.
  const bool wants_to_host = has_factory_ && !is_leaving() && has_quorum_ && !hosting_paused_until_;
  core_.set_offer(wants_to_host ? offer_ : ownership::offer::none);
  advance_departure(self);
  // There is no time for batches without a quorum, or in the second half of a shutdown.
  const bool must_hurry = !has_quorum_ || (is_leaving() && self.now() >= handover_.guests_until);
  core_.set_actor_count(must_hurry ? 0 : dispatcher_->actor_count());
  do {
    apply_majority(self.now());
  } while (apply(self, core_.poll_effects()) || serve_guests(self) || should_become_candidate());
  if (leave_guard_ && is_leaving() && !proxy_.awaits_confirmation() && has_handed_over(self.now())) {
    leave_guard_.reset();
  }
}

void region_actor::on_stop(context& self) {
  warn_of_destroyed_coroutines(self);
  dispatcher_->close();
}

void region_actor::apply_majority(instant now) {
  if (should_become_candidate()) majority_.handle_admitted();
  majority_.advance(now);
  if (auto excluded = majority_.excluded(); std::exchange(excluded_, excluded) != excluded) update_peers();
  set_actors_lease(majority_.lease_expiry(), now);
  using enum ownership::permit;
  const bool must_wait = majority_.has_lost_hosts() || majority_.awaits_new_hosts(now);
  core_.set_permit(!actors_lease_ ? none : must_wait ? keep : open);
  defers_votes_until_ = actors_lease_ && !must_wait ? majority_.lease_expiry() - lease_margin : instant::min();
  core_.set_ballot(majority_.ballot());
  blocker_.outage = majority_.outage(setup_.name, now);
  dispatcher_->set_outage(blocker_.outage);
  proxy_.set_outage(blocker_.outage);
}

void region_actor::set_actors_lease(instant expiry, instant now) {
  const actor_executor& clock = setup_.kernel->executor();
  // Never renew an expired lease, because other hosts may have taken over. The node must claim its slots again.
  if (actors_lease_ && (expiry <= now || actors_lease_->has_expired(clock))) {
    std::exchange(actors_lease_, nullptr)->set_expiry(instant::min());
    core_.handle_lease(/*has_new_lease=*/true);
    dispatcher_->set_lease(nullptr);
  }
  if (expiry <= now || !lease_ || lease_->has_expired(clock)) return;
  if (!actors_lease_) dispatcher_->set_lease(actors_lease_ = std::make_shared<actor_kernel::lease>(lease_));
  actors_lease_->set_expiry(expiry);
}

bool region_actor::apply(context& self, ownership::effects effects) {
  if (effects.current.local.none()) has_just_started_singleton_ = false;
  dispatcher_->set_routes(std::move(effects.current));
  if (setup_.kind == layout::singleton) start_singleton(self);
  dispatcher_->flush();
  const slot_set stopped_slots = dispatcher_->vacate(effects.stopping);
  for (auto& [node, own_status] : effects.statuses) {
    majority_.stamp(own_status, node, self.now());
    // A failed send can be ignored, because the status is repeated.
    (void)message::remote_ref_of<status>(setup_.kernel, {node, setup_.path, any_incarnation})
        .try_tell(std::move(own_status));
  }
  core_.handle_stopped(stopped_slots);
  return review_pinned(self, effects.stopping & ~stopped_slots) || stopped_slots.any();
}

bool region_actor::serve_guests(context& self) {
  const bool has_new_status = proxy_.detach(dispatcher_->release_guests(proxy_.detaching_guests()), core_);
  for (auto& [guest, guest_status] : proxy_.poll_effects(core_)) {
    const auto receiver = region_of_guest(setup_, guest);
    if (guest_status.is_detached) self.unwatch(receiver);
    // Ignore a failure, because a guest without an answer repeats its request to detach.
    (void)receiver.try_tell(std::move(guest_status));
  }
  return has_new_status;
}

bool region_actor::review_pinned(context& self, const slot_set& stopping) {
  if (!core_.has_lingering_actors()) {
    if (review_ == review::due) review_ = review::none;
    return false;
  }
  if (review_ == review::none) {
    review_ = review::scheduled;
    self.after(review_interval, region_timer::review_pinned);
  }
  if (review_ != review::due || !core_.may_change_pinned()) return false;
  review_ = review::none;
  core_.handle_pinned(dispatcher_->review_pinned(stopping, pinned_count_max_));
  return true;
}

void region_actor::warn_of_destroyed_coroutines(context& self) {
  const std::uint64_t total = dispatcher_->metrics().destroyed_coroutines;
  const std::uint64_t count = total - std::exchange(reported_coroutines_, total);
  if (count == 0) return;
  self.write(event{severity::warning, "coroutines_destroyed"}
                 .with("name", setup_.name)
                 .with("count", count)
                 .with("message",
                       "unfinished coroutines were cancelled when their actors had to stop for a handoff, a shutdown "
                       "or an expired lease; unless long waits are normal for them, check what they awaited, or "
                       "raise placement_options::handover_timeout"));
}

void region_actor::start_singleton(context& self) {
  if (has_just_started_singleton_ || !dispatcher_->lacks_singleton()) return;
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
                 .with("awaited", fmt::format("{}", fmt::join(awaited_peers, ",")))
                 .with("message",
                       "this node cannot start the singleton or entities until the members in the field 'awaited' "
                       "respond; check the network to them, and look for a blocked actor there"));
}

std::string region_actor::blocker() const {
  if (is_leaving()) return {};
  if (!blocker_.outage.empty()) return blocker_.outage;
  if (!has_factory_) {
    if (dispatcher_->waiting_count() == 0 || core_.has_other_hosts()) return {};
    return "messages wait, but no reachable member can run the actors; check that a running node has called host()";
  }
  if (!blocker_.of_node.empty() || (core_.is_admitted() && actors_lease_)) return blocker_.of_node;
  if (core_.is_admitted()) {
    return "this node waits for the other hosts to accept it; if this persists, check the network between all hosts";
  }
  if (const auto awaited = core_.awaited_peers(); !awaited.empty()) {
    return fmt::format(
        "this node has no answer from {} yet, which may still run the actors; if this persists, check the network to "
        "them",
        fmt::join(awaited, ", "));
  }
  return "this node does not reach all seeds, so it waits for cluster.majority-delay in case a partitioned node still "
         "runs the actors";
}

void region_actor::warn_of_blocker(context& self) {
  auto current = blocker();
  blocker_.lasted = current.empty() ? duration{0} : blocker_.lasted + retry_interval;
  if (current.empty()) blocker_.last_logged.clear();
  if (blocker_.lasted < stall_warning_delay || current == blocker_.last_logged) return;
  blocker_.last_logged = std::move(current);
  self.write(event{severity::warning, "not_hosting"}
                 .with("name", setup_.name)
                 .with("why", blocker_.last_logged)
                 .with("message",
                       "this node cannot run the singleton or entities now, so their messages wait unless another node "
                       "runs them; the field 'why' has the cause"));
}

bool region_actor::is_handover_advancing(instant now) const {
  if (dispatcher_->actor_count() > ownership::batch_actors) return true;
  if (core_.has_claims() && progressed_at_ > now - setup_.options.handover_timeout) return true;
  return core_.has_other_hosts() && (core_.has_lingering_actors() || !proxy_.detaching_guests().empty());
}

bool region_actor::has_handed_over(instant now) const {
  // Do not leave while this node knows no other host and is still learning about the other members. It may turn out to
  // be the only host, and then no other node could run the singleton or entities that its actors still need.
  if (has_factory_ && is_syncing() && members_->phase == cluster::phase::joined && !core_.has_other_hosts()) {
    return false;
  }
  // Before leaving, send the waiting messages if another host may exist. Assume that one may exist while this node has
  // only just started, because it may not have heard of all hosts yet.
  const bool may_have_host = core_.has_other_hosts() || is_syncing() || !core_.is_confirmed() ||
                             (now < handover_.hosts_until && members_->members.size() > 1);
  const bool has_sent_all = dispatcher_->waiting_count() == 0 || !may_have_host;
  return has_sent_all && (!has_factory_ || (!core_.has_claims() && core_.is_confirmed()));
}

}  // namespace muster::placement
