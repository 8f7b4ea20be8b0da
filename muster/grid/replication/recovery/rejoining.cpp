#include "muster/grid/replication/recovery/rejoining.hpp"

#include <chrono>
#include <utility>

#include "muster/grid/replication/startup/history_checks.hpp"

namespace muster::replication {
namespace {

constexpr duration rejoin_search_time = std::chrono::seconds{2};
constexpr duration rejoin_step_timeout = std::chrono::seconds{30};

}  // namespace

result<void> rejoining::check_role() const {
  const auto& name = shared_.options.name;
  if (shared_.options.read_only) return fail(errc::conflict, "replica '{}' is read-only", name);
  if (shared_.role() == role::master &&
      (shared_.options.has_arbiter || shared_.describe_self().evidence.has_active_slaves)) {
    return fail(errc::conflict, "'{}' is the master of other replicas; first promote one of them, or let them rejoin",
                name);
  }
  return {};
}

void rejoining::enter(stage next, instant deadline) {
  stage_ = next;
  deadline_ = deadline;
}

void rejoining::handle_request(ticket id, instant now) {
  const auto allowed = check_role();
  if (!allowed) return shared_.complete(id, fail(allowed.error()));
  caller_ = id;
  began_at_ = now;
  masters_.clear();
  discovery{}.begin(shared_, now, rejoin_search_time);
  shared_.effects.discovery->question.from.phase = phase::copying;  // see `judge_answer`
  enter(stage::seeking, now + rejoin_search_time);
}

void rejoining::handle_description(peer_id from, const self_description& other) {
  if (stage_ != stage::seeking || !is_serving_master(other) || other.name == shared_.options.name) return;
  masters_.try_emplace(other.incarnation, discovery::answer{from, other});
}

void rejoining::handle_order(peer_id from, const rejoin& order, const result<void>& is_free, instant now) {
  if (order.id != order_) {
    if (!is_serving_master(order.from)) return;
    if (!is_free) {
      return shared_.send(from,
                          rejoin{order.id, rejoin::step::failed, is_free.error().message, shared_.describe_self()},
                          shared_.options.versions.min);
    }
    began_at_ = now;
    orderer_ = from;
    order_ = order.id;
    outcome_.reset();
    masters_ = {{order.from.incarnation, {from, order.from}}};
    enter(stage::awaiting_rest, now + rejoin_step_timeout);
    const auto own_master = own_.follower ? own_.follower->current_master() : std::nullopt;
    if (own_master && order.from.history.database != shared_.history().database) {
      return finish(fail(errc::conflict, "'{}' follows '{}' in another grid", shared_.options.name, own_master->name));
    }
  }
  report(from);
}

void rejoining::handle_peer_gone(peer_id peer) {
  if (!has_left_role()) std::erase_if(masters_, [&](const auto& master) { return master.second.from == peer; });
}

void rejoining::cancel() {
  finish(fail(errc::conflict, "the rejoin of '{}' is cancelled, because that replica is being promoted",
              shared_.options.name));
}

void rejoining::proceed(bool is_changing_role, const record_watch* arbiter, instant now) {
  if (owns_copy_ && !is_running()) {
    if (shared_.current_step_owner == step_owner::none && !own_.copier->is_saving()) end_copy(now);
    return;
  }
  const auto& name = shared_.options.name;
  if (stage_ == stage::seeking && now >= deadline_) end_search(now);
  switch (stage_) {
    case stage::idle:
    case stage::seeking:
    case stage::saving: return;
    case stage::awaiting_rest:
      if (const auto allowed = check_role(); !allowed) return finish(allowed);
      if (masters_.empty()) return end_search(now);
      if (arbiter != nullptr && shared_.phase() == phase::active && !shared_.journal.meta().disk.is_none() &&
          !arbiter->has_changed_since(began_at_)) {
        if (now < std::min(deadline_, began_at_ + 2 * shared_.options.takeover_timeout)) return;
        return finish(fail(errc::unavailable,
                           "'{}' has not rejoined, because the master would then accept no changes until it can write "
                           "to the arbiter; repair the arbiter first",
                           name));
      }
      if (now >= deadline_) return finish(fail(errc::unavailable, "replica '{}' is busy; try again", name));
      if (is_changing_role || !own_.is_idle()) return;
      own_.leave_role(fmt::format("'{}' rejoins the grid", name));
      enter(stage::saving);
      is_saving_ = true;
      shared_.effects.saves_database = shared_.history().has_database();
      if (!shared_.effects.saves_database) handle_saved(std::string{}, now);
      return;
    case stage::copying:
      if (own_.copier->outcome() && shared_.current_step_owner == step_owner::none) end_copy(now);
      return;
    case stage::catching_up:
      if (shared_.phase() == phase::active) return finish({});
      if (shared_.phase() != phase::refused && now < deadline_) return;
      return finish(fail(errc::conflict, "'{}' has copied the master's data, but does not follow it: {}", name,
                         shared_.trouble.empty() ? "it has not caught up" : shared_.trouble));
  }
}

void rejoining::end_search(instant now) {
  if (masters_.size() == 1) return enter(stage::awaiting_rest, now + rejoin_step_timeout);
  finish(fail(errc::conflict, "'{}' reaches {}", shared_.options.name,
              masters_.empty() ? "no master of another name, so nothing has changed"
                               : "several masters; run the command at the one that stays"));
}

void rejoining::handle_saved(const result<std::string>& folder, instant now) {
  const auto& name = shared_.options.name;
  is_saving_ = false;
  if (!is_running()) return own_.starter.start_as(role::slave, now);
  if (!folder) {
    finish(fail(folder.error().code, "'{}' cannot save its data, so it keeps it: {}; it is now a slave", name,
                folder.error().message));
    return own_.starter.start_as(role::slave, now);
  }
  const auto& master = masters_.begin()->second;
  shared_.report(event_kind::became_slave, name,
                 fmt::format("'{}' copies the database of '{}', as an operator has asked{}", name, master.replica.name,
                             folder->empty() ? "" : "; its own is saved in " + *folder));
  former_database_ = shared_.history().database;
  own_.copier.emplace(shared_, master, now);
  owns_copy_ = true;
  enter(stage::copying);
}

void rejoining::end_copy(instant now) {
  const result<void> outcome = own_.copier->outcome().value_or(fail(errc::conflict, "the copy is cancelled"));
  own_.copier->cancel();
  owns_copy_ = false;
  if (shared_.history().database != former_database_) own_.adopt_replicas_of_copy(now);
  // The arbiter's record does not vouch for this copy.
  if (outcome && shared_.options.has_arbiter) shared_.disk = uuid::random(shared_.random);
  own_.copier.reset();
  outcome&& is_running() ? enter(stage::catching_up, now + rejoin_step_timeout) : finish(outcome);
  own_.starter.start_as(role::slave, now);
}

void rejoining::finish(const result<void>& outcome) {
  if (stage_ == stage::idle) return;
  enter(stage::idle);
  if (const auto id = std::exchange(caller_, std::nullopt)) {
    return shared_.complete(*id, outcome.map([this] { return shared_.history().last; }));
  }
  outcome_ = outcome;
  report(orderer_);
}

void rejoining::report(peer_id to) const {
  rejoin answer{order_, rejoin::step::working, /*text=*/{}, shared_.describe_self()};
  if (outcome_) answer.reached = *outcome_ ? rejoin::step::done : rejoin::step::failed;
  if (outcome_ && !*outcome_) answer.text = outcome_->error().message;
  shared_.send(to, std::move(answer), shared_.options.versions.min);
}

}  // namespace muster::replication
