#include "muster/placement/local_actors.hpp"

#include <algorithm>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::placement {

namespace {

/// How long a leaving actor keeps handling its queued messages before it passes the rest to its next host. Most actors
/// empty their mailboxes within this time, which is quicker than transferring the messages.
constexpr duration backlog_time = std::chrono::milliseconds{10};

}  // namespace

local_actors::local_actors(const region_setup& setup, actor_factory factory, actor_ref<actor_ended> region)
    : setup_{setup},
      factory_{std::move(factory)},
      region_{std::move(region)},
      by_slot_(slot_count(setup.kind)),
      handoffs_(by_slot_.size()) {}

bool local_actors::has_lease() const { return lease_ && !lease_->has_expired(setup_.kernel->executor()); }

bool local_actors::is_too_late_to_start(const actor_kernel::envelope& item) const {
  if (!item.request || !item.request->expires()) return false;
  const actor_executor& executor = setup_.kernel->executor();
  const instant now = executor.now();
  return history_->judges_all(now) && history_->refuses(*item.request, /*type=*/nullptr, executor, now);
}

std::optional<actor_kernel::tell_outcome> local_actors::deliver(const key_target& to, actor_kernel::envelope& item,
                                                                handoff_stage stay) {
  if (!has_lease()) return std::nullopt;
  auto& actors = by_slot_[to.slot()];
  auto found = actors.find(to.key());
  if (found == actors.end()) {
    // A message does not start a singleton that stays on this node. Only `region_actor` does that, because it limits
    // the rate of restarts.
    if (setup_.kind == layout::singleton && stay == handoff_stage::stays) return std::nullopt;
    if (size_ >= setup_.options.entities_max) {
      setup_.record_refusal(request_outcome::mailbox_full);
      return actor_kernel::tell_outcome::full;
    }
    if (is_too_late_to_start(item)) {
      setup_.record_refusal(request_outcome::overloaded);
      return actor_kernel::tell_outcome::overloaded;
    }
    if (!start(to.slot(), to.key(), stay)) return actor_kernel::tell_outcome::stopped;
    found = actors.find(to.key());
  } else if (found->second.is_overdue || found->second.actor->is_stopped()) {
    return std::nullopt;
  }
  if (std::exchange(found->second.idle_sweeps, 0) > sweeps_per_timeout) found->second.rules.handle_awaited();
  const auto outcome = found->second.actor->offer(item);
  if (stay == handoff_stage::leaves) found->second.rules.advance(*found->second.actor, leaving_stage(to.slot()));
  // The actor may have stopped since the check above. Then the message must wait for the key's next actor.
  return outcome == actor_kernel::tell_outcome::stopped ? std::nullopt : std::optional{outcome};
}

actor_kernel::ref_target_ptr local_actors::start(std::size_t slot, std::string_view key, handoff_stage stay) {
  if (by_slot_[slot].contains(key)) return nullptr;
  auto args = actor_kernel::prepare_spawn({.kernel = setup_.kernel->share()}, setup_.options.actors, /*actor_type=*/{},
                                          /*can_restart=*/true);
  if (!args) return nullptr;
  // `prepare_spawn` has chosen a unique path. Append the name of the singleton or entity type, and the key, to make the
  // log readable. The key must come last, because `by_slot_` stores it as a view of the path's last bytes.
  args->path = fmt::format("{}/{}/{}", args->path, setup_.name, key);
  args->run_lease = lease_;
  args->history = history_;
  args->metrics = setup_.metrics;
  args->rules = std::make_unique<handoff_policy>(setup_, factory_);
  auto& rules = static_cast<handoff_policy&>(*args->rules);
  const auto new_cell = factory_.make_cell(*std::move(args), key, region_);
  if (!actor_kernel::add_and_start(new_cell, /*parent=*/nullptr)) return nullptr;
  const std::string_view path = new_cell->path();
  by_slot_[slot].emplace(path.substr(path.size() - key.size()), entry{new_cell, rules});
  if (stay == handoff_stage::stays) {
    all_leaving_.reset(slot);
  } else if (const instant now = setup_.kernel->executor().now();
             now - handoffs_[slot].since >= setup_.options.handover_timeout) {
    handoffs_[slot].since = now;
  }
  ++size_;
  return new_cell;
}

actor_kernel::ref_target_ptr local_actors::find(const key_target& to) const {
  const auto found = by_slot_[to.slot()].find(to.key());
  return found == by_slot_[to.slot()].end() ? nullptr : found->second.actor;
}

local_actors::remains local_actors::handle_ended(const actor_ended& notice) {
  auto& actors = by_slot_[slot_of(setup_.kind, notice.key)];
  const auto found = actors.find(notice.key);
  // Ignore the notice if the actor has no entry here, as is the case for an actor that could not start.
  if (found == actors.end() || found->second.actor->incarnation() != notice.incarnation) return {};
  remains out{found->second.actor->life().cycle().act == actor_kernel::last_act::failed_start,
              found->second.rules.take_leftovers()};
  lost_coroutines_ += found->second.rules.lost_coroutines();
  actors.erase(found);
  --size_;
  return out;
}

bool local_actors::stop_all(std::size_t slot) {
  if (!all_leaving_[slot]) {
    all_leaving_.set(slot);
    handoffs_[slot] = {.since = setup_.kernel->executor().now()};
  }
  advance_leaving(slot);
  return by_slot_[slot].empty();
}

bool local_actors::has_time(std::size_t slot) const {
  // Take no more messages in the last fifth of the timeout, because a request that began then could be cancelled
  // midway.
  return setup_.kernel->executor().now() - handoffs_[slot].since < setup_.options.handover_timeout / 5 * 4;
}

handoff_policy::stage local_actors::leaving_stage(std::size_t slot) const {
  using enum handoff_policy::stage;
  if (!has_successor_) return finishes;
  if (!has_time(slot)) return closes;
  return setup_.kernel->executor().now() - handoffs_[slot].since < backlog_time ? moves : hands_over;
}

void local_actors::advance_leaving(std::size_t slot) {
  if (by_slot_[slot].empty()) return;
  const instant now = setup_.kernel->executor().now();
  const handoff_policy::stage due = leaving_stage(slot);
  slot_handoff& handoff = handoffs_[slot];
  // This function is called whenever some actors have ended, so it must not visit the remaining ones each time.
  if (std::exchange(handoff.stage, due) == due && now < handoff.next_deadline) return;
  handoff.next_deadline = actor_kernel::deadline_after(now, setup_.options.handover_timeout);
  handoff_checks_ += by_slot_[slot].size();
  for (auto& [key, actor_entry] : by_slot_[slot]) {
    if (!all_leaving_[slot] && !actor_entry.is_leaving()) continue;
    actor_entry.rules.advance(*actor_entry.actor, due);
    // If another host takes over, count the timeout anew whenever the actor begins a message for its key, so that each
    // coroutine gets the full `handover_timeout`.
    const instant since = std::max(handoff.since, has_successor_ ? actor_entry.rules.last_begun_at() : instant::min());
    if (const instant deadline = actor_kernel::deadline_after(since, setup_.options.handover_timeout); now < deadline) {
      handoff.next_deadline = std::min(handoff.next_deadline, deadline);
    } else if (!std::exchange(actor_entry.is_overdue, true)) {
      actor_entry.actor->life().order_stop(actor_kernel::stop_order::without_waiting);
    }
  }
}

void local_actors::list_leaving(std::size_t slot, std::vector<pinned_key>& keys) {
  advance_leaving(slot);
  const bool may_serve = has_time(slot);
  for (const auto& [key, actor_entry] : by_slot_[slot]) {
    if (!actor_entry.is_leaving()) continue;
    const bool serves = may_serve && !actor_entry.is_overdue;
    keys.push_back({hash_of(setup_.kind, key), serves ? actor_entry.rules.needed_depth() : std::uint8_t{0}});
  }
}

void local_actors::stop_stalled(std::size_t slot, const actor_kernel::stop_schedule& times) const {
  for (const auto& [key, actor_entry] : by_slot_[slot]) {
    if (actor_entry.actor->actor_object().used_coroutines() != nullptr) {
      actor_entry.actor->life().stop_when_stalled(times);
    }
  }
}

void local_actors::stop_idle(std::size_t slot) {
  for (auto& [key, actor_entry] : by_slot_[slot]) {
    // Repeat the order after each timeout, because a message that has waited in the mailbox cancels it.
    constexpr std::uint8_t period = sweeps_per_timeout + 1;
    if (actor_entry.is_leaving() || ++actor_entry.idle_sweeps % period != 0) continue;
    actor_entry.idle_sweeps = period;
    actor_entry.rules.handle_idle(*actor_entry.actor);
  }
}

}  // namespace muster::placement
