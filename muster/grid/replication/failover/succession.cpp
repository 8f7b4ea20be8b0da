#include "muster/grid/replication/failover/succession.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace muster::replication {

result<void> succession::check_idle() const {
  if (stage_ == stage::idle) return {};
  const auto& name = shared_.options.name;
  return fail(errc::conflict, "replica '{}' is busy with {}; try again", name,
              successor_ == name ? "its promotion" : fmt::format("a switchover to '{}'", successor_));
}

result<void> succession::check_request(const std::string& successor, bool cancels_copy) const {
  const auto& name = shared_.options.name;
  if (shared_.phase() == phase::serving) {
    if (!own_.arbitration &&
        std::ranges::count(own_.shipper.listable_slaves({}), successor, &listed_replica::name) != 0) {
      return fail(errc::conflict, "'{}' has an arbiter and master '{}' has none; finish adopting or dropping it first",
                  successor, name);
    }
    if (successor == name || own_.shipper.peer_of(successor)) return {};
    return fail(errc::not_found, "'{}' is not an active slave of master '{}'", successor, name);
  }
  if ((own_.follower->is_retired() && !cancels_copy) || !shared_.history().has_database()) {
    return fail(errc::unavailable, "replica '{}' is starting, is read-only or has stepped down", name);
  }
  if (const auto master = own_.follower->current_master()) {
    return fail(errc::not_master, "master '{}' is running; ask it to hand over", master->name);
  }
  if (successor == name) return {};
  return fail(errc::not_master, "'{}' reaches no master that could hand over; ask '{}' itself", name, successor);
}

void succession::handle_request(ticket id, const std::string& successor, bool force, instant now) {
  caller_ = id;
  successor_ = successor;
  shared_.unasked.clear();
  for (const auto& known : shared_.journal.meta().known_replicas) {
    if (std::ranges::count(shared_.replica_set.replicas, known.name, &replica_info::name) == 0) {
      shared_.unasked.push_back(known.name);
    }
  }
  if (shared_.role() == role::slave) return begin_promotion(force ? mandate::forced : mandate::promotion, now);
  const bool is_self = successor == shared_.options.name;
  // The successor will need the arbiter, so the master does not resign while that is away.
  if (own_.arbitration) return ask_arbiter({is_self ? mandate::promotion : mandate::none}, now);
  is_self ? finish({}) : begin_draining(now);
}

void succession::handle_appointment(instant now) {
  // In that stage, the successor has served and hands the role straight back.
  stage_ == stage::awaiting_successor ? finish({}) : interrupt();
  successor_ = shared_.options.name;
  begin_promotion(mandate::handover, now);
}

void succession::begin_promotion(mandate source, instant now) {
  mandate_ = source;
  stage_ = stage::awaiting_follower;
  if (own_.follower->is_retired()) return;
  if (own_.arbitration) return ask_arbiter({source}, now);
  own_.follower->stand_for_master();
  own_.follower->retire();
  stage_ = stage::awaiting_store;
}

void succession::leave_full_disk(instant now) {
  if (shared_.storage_refused_at <= ignores_full_disk_until_ || shared_.storage_trouble.empty()) return;
  if (!own_.arbitration || shared_.phase() != phase::serving || own_.arbitration->is_arbiter_away()) return;
  const auto successor = slave_with_room();
  if (!successor) return;
  shared_.report(event_kind::storage_refused, shared_.options.name,
                 fmt::format("{}; so it hands over to '{}'", shared_.storage_trouble, *successor));
  ignores_full_disk_until_ = now + shared_.options.takeover_timeout;
  is_leaving_full_disk_ = true;
  successor_ = *successor;
  ask_arbiter({mandate::none}, now);
}

std::optional<std::string> succession::slave_with_room() const {
  const auto& record = own_.arbitration->record();
  if (!record || record->is_paused) return std::nullopt;
  const auto& options = shared_.options;
  // The names count in a circle from this master's, so that the role reaches each replica if several are full.
  std::optional<std::tuple<bool, bool, std::string>> best;
  for (const auto& replica : shared_.replica_set.replicas) {
    if (std::ranges::count(record->slaves, replica.name, &listed_replica::name) == 0) continue;
    const std::tuple rank{options.is_short_of_room && options.is_short_of_room(replica.endpoints),
                          replica.name < options.name, replica.name};
    if (replica.name != options.name && (!best || rank < *best)) best = rank;
  }
  return best ? std::optional{std::get<std::string>(*best)} : std::nullopt;
}

void succession::begin_draining(instant now) {
  own_.shipper.ping_active(now);  // an idle master would otherwise resign in favour of a slave that has just died
  stage_ = stage::draining;
  deadline_ = now + shared_.options.handover_timeout;
}

void succession::ask_arbiter(arbitration::order order, instant now) {
  own_.arbitration->set_order(order);
  stage_ = stage::asking_arbiter;
  deadline_ = now + shared_.options.handover_timeout;
}

void succession::await_arbiter(instant now) {
  const auto outcome = own_.arbitration->take_outcome();
  if (!outcome) return;
  if (!*outcome || successor_.empty() || successor_ == shared_.options.name) return finish(*outcome);
  if (std::ranges::count(own_.arbitration->record()->names(), successor_) != 0) return begin_draining(now);
  finish(
      fail(errc::conflict, "the arbiter does not list '{}' as in sync; check its Muster.Registry.Arbiter", successor_));
}

void succession::follow_arbiter(instant now) {
  if (auto won = own_.arbitration->take_won_claim()) {
    if (successor_ != shared_.options.name) interrupt();
    own_.arbitration->set_order(std::nullopt);
    won_ = std::move(won);
    own_.follower->retire();
    successor_ = shared_.options.name;
    stage_ = stage::awaiting_store;
    deadline_ = instant_never;
  }
  if (!own_.leader) return;
  if (const auto successor = own_.arbitration->successor(); successor && shared_.phase() == phase::serving) {
    own_.leader->give_way(fmt::format("'{}' has taken over", *successor));
  }
}

void succession::leave_stepped_down(instant now) {
  if (stage_ != stage::resigning) interrupt();
  if (shared_.current_step_owner != step_owner::none) return;
  const auto vacancy = own_.leader->take_vacancy();
  if (!vacancy && !own_.leader->has_given_way()) return own_.leader->settle(now);
  if (own_.leader->has_given_way()) return become_slave(/*restraint=*/{}, now);
  own_.leader.reset();
  own_.starter.resume(*vacancy);
}

void succession::expire(instant now) {
  if (own_.arbitration && stage_ == stage::asking_arbiter) {
    await_arbiter(now);
    if (!own_.leader) follow_arbiter(now);
  }
  if (now < deadline_) return;
  if (stage_ == stage::draining) return resign_if_drained(now);
  if (stage_ == stage::asking_arbiter)
    return finish(fail(errc::outcome_unknown, "the arbiter has not confirmed it in time"));
  finish(fail(errc::outcome_unknown,
              "'{}' has resigned, but has not seen '{}' take over; if there is no master now, promote a replica again",
              shared_.options.name, successor_));
}

void succession::proceed(bool is_busy, instant now) {
  if (stage_ == stage::asking_arbiter) await_arbiter(now);
  if (own_.arbitration) follow_arbiter(now);
  if (own_.leader && shared_.phase() == phase::stepped_down) leave_stepped_down(now);
  switch (stage_) {
    case stage::idle: return is_busy ? void() : leave_full_disk(now);
    case stage::resigning:
    case stage::asking_arbiter: return;
    case stage::draining: return resign_if_drained(now);
    case stage::awaiting_successor:
      if (shared_.phase() == phase::active && own_.follower->last_master() == successor_) return finish({});
      return;
    case stage::awaiting_follower:
      if (own_.follower->is_retired()) return;
      begin_promotion(mandate_, now);
      return proceed(is_busy, now);
    case stage::awaiting_store:
      if (shared_.current_step_owner != step_owner::none || own_.follower->is_writing()) return;
      stage_ = stage::starting;
      if (won_) return own_.starter.take_over(*std::exchange(won_, std::nullopt));
      // After a handover no replica can be ahead, and asking would make callers wait for each one that is silent.
      return own_.starter.promote(/*asks_others=*/caller_.has_value(), mandate_ == mandate::forced, now);
    case stage::starting:
      if (own_.leader) return finish({});
      if (shared_.role() == role::master) return;
      // Its disk may be full. Further claims would keep the record from expiring for the others.
      if (own_.arbitration) own_.arbitration->stand_by(now, 2 * shared_.options.takeover_timeout);
      return finish(fail(errc::conflict, "'{}' stays a slave: {}", successor_, own_.starter.objection()));
  }
}

void succession::resign_if_drained(instant now) {
  if (!own_.shipper.peer_of(successor_) || now >= deadline_) {
    return finish(fail(errc::unavailable, "'{}' has not kept up with master '{}', so no role has changed", successor_,
                       shared_.options.name));
  }
  const bool is_drained =
      own_.leader->unanswered_count() == 0 && own_.shipper.matched_by_all() == shared_.history().last;
  if (!is_drained || !own_.shipper.has_answered_ping(successor_) || shared_.current_step_owner != step_owner::none) {
    return;
  }
  auto meta = shared_.journal.meta();
  meta.last_role = role::slave;
  meta.appointed = shared_.appointment_as(role::slave);
  meta.abandoned.reset();
  shared_.begin_step(step_owner::succession, shared_.journal.begin_meta(std::move(meta)));
  stage_ = stage::resigning;
  deadline_ = instant_never;
}

void succession::handle_committed(const result<void>& outcome, instant now) {
  if (stage_ != stage::resigning) return;  // the replica has stopped
  // With an arbiter each replica starts as a slave, so a full disk need not store the resignation.
  if (!outcome && !(own_.arbitration && outcome.error().code == errc::storage_full)) return finish(outcome);
  if (is_leaving_full_disk_) ignores_full_disk_until_ = now + shared_.options.full_disk_handover_interval;
  const auto text = fmt::format("master '{}' has handed over to '{}'", shared_.options.name, successor_);
  own_.shipper.appoint(successor_, text);
  own_.leader->step_down(refusal::not_master, text);
  shared_.report(event_kind::became_slave, shared_.options.name, text);
  become_slave(/*restraint=*/shared_.options.takeover_timeout / 2, now);
  stage_ = stage::awaiting_successor;
  deadline_ = now + shared_.options.handover_timeout;
}

void succession::become_slave(duration restraint, instant now) {
  own_.leader.reset();
  shared_.trouble.clear();
  if (own_.arbitration) own_.arbitration->stand_by(now, restraint);
  own_.starter.start_as(role::slave, now);
}

void succession::interrupt() {
  finish(fail(errc::outcome_unknown, "replica '{}' has stopped or changed its role meanwhile", shared_.options.name));
}

std::optional<error> succession::reason_to_refuse_changes() const {
  if (!shared_.doubt.empty()) return error{errc::not_master, shared_.doubt};
  if (stage_ != stage::draining && stage_ != stage::resigning) return std::nullopt;
  return error{errc::not_master,
               fmt::format("master '{}' is handing over to '{}': try again there", shared_.options.name, successor_)};
}

void succession::finish(const result<void>& outcome) {
  if (own_.arbitration) own_.arbitration->set_order(std::nullopt);
  stage_ = stage::idle;
  deadline_ = instant_never;
  is_leaving_full_disk_ = false;
  if (const auto id = std::exchange(caller_, std::nullopt)) {
    shared_.complete(*id, outcome.map([this] { return shared_.history().last; }));
  }
}

}  // namespace muster::replication
