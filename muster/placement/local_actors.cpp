#include "muster/placement/local_actors.hpp"

#include <utility>

#include "muster/actor/kernel_state.hpp"

namespace muster::placement {

void local_actors::entry::leave() {
  if (!std::exchange(is_leaving, true)) actor->wind_down();
}

local_actors::local_actors(const region_setup& setup, actor_factory factory, actor_ref<actor_ended> region)
    : setup_{setup},
      factory_{std::move(factory)},
      region_{std::move(region)},
      by_slot_(slot_count(setup.kind)),
      handover_deadlines_(by_slot_.size()) {}

bool local_actors::has_lease() const { return lease_ && !lease_->has_expired(setup_.kernel->executor()); }

bool local_actors::is_too_late_to_start(const actor_kernel::envelope& item) const {
  if (!item.request || !item.request->expires()) return false;
  const actor_executor& executor = setup_.kernel->executor();
  const instant now = executor.now();
  return history_->judges_all(now) && history_->refuses(*item.request, /*type=*/nullptr, executor, now);
}

std::optional<actor_kernel::tell_outcome> local_actors::deliver(const key_endpoint& to, actor_kernel::envelope& item,
                                                                tenure stay) {
  if (!has_lease()) return std::nullopt;
  auto& actors = by_slot_[to.slot()];
  auto found = actors.find(to.key());
  if (found == actors.end()) {
    // `region_actor` paces the starts of a singleton.
    if (setup_.kind == layout::singleton && stay == tenure::stays) return std::nullopt;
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
  } else if (found->second.is_stopping || found->second.actor->is_stopped()) {
    return std::nullopt;
  }
  found->second.idle_sweeps = 0;
  const auto outcome = found->second.actor->offer(item);
  if (stay == tenure::leaves) found->second.leave();
  // The actor may have stopped since the check above. Then the message is for its successor.
  return outcome == actor_kernel::tell_outcome::stopped ? std::nullopt : std::optional{outcome};
}

actor_kernel::endpoint_ptr local_actors::start(std::size_t slot, std::string_view key, tenure stay) {
  if (by_slot_[slot].contains(key)) return nullptr;
  auto args = actor_kernel::prepare_spawn({.kernel = setup_.kernel}, setup_.options.actors, /*actor_type=*/{},
                                          /*can_restart=*/true);
  if (!args) return nullptr;
  // `prepare_spawn` has chosen a unique path. Append the name of the singleton or entity type, and the key, to make the
  // log readable. The key must come last, because `by_slot_` stores it as a view of the path's last bytes.
  args->path = fmt::format("{}/{}/{}", args->path, setup_.name, key);
  args->run_lease = lease_;
  args->history = history_;
  args->figures = setup_.figures;
  args->renews = setup_.kind == layout::entities;
  const auto new_cell = factory_.make_cell(*std::move(args), key, region_);
  if (!actor_kernel::add_and_start(new_cell, /*parent=*/nullptr)) return nullptr;
  const std::string_view path = new_cell->path();
  by_slot_[slot].emplace(path.substr(path.size() - key.size()), entry{new_cell});
  if (stay == tenure::stays) {
    all_leaving_.reset(slot);
  } else if (const instant now = setup_.kernel->executor().now(); handover_deadlines_[slot] <= now) {
    handover_deadlines_[slot] = actor_kernel::deadline_after(now, setup_.options.handover_timeout);
  }
  ++size_;
  return new_cell;
}

actor_kernel::endpoint_ptr local_actors::find(const key_endpoint& to) const {
  const auto found = by_slot_[to.slot()].find(to.key());
  return found == by_slot_[to.slot()].end() ? nullptr : found->second.actor;
}

bool local_actors::handle_ended(const actor_ended& notice) {
  auto& actors = by_slot_[slot_of(setup_.kind, notice.key)];
  const auto found = actors.find(notice.key);
  // An actor that could not start also sends `actor_ended`, but it has no entry here.
  if (found == actors.end() || found->second.actor->incarnation() != notice.incarnation) return false;
  const bool has_failed_to_start = found->second.actor->has_failed_to_start();
  lost_coroutines_ += found->second.actor->lost_coroutines();
  actors.erase(found);
  --size_;
  return has_failed_to_start;
}

bool local_actors::stop_all(std::size_t slot) {
  if (!all_leaving_[slot]) {
    for (auto& [key, actor_entry] : by_slot_[slot]) actor_entry.leave();
    all_leaving_.set(slot);
    handover_deadlines_[slot] =
        actor_kernel::deadline_after(setup_.kernel->executor().now(), setup_.options.handover_timeout);
  }
  stop_overdue(slot);
  return by_slot_[slot].empty();
}

void local_actors::stop_overdue(std::size_t slot) {
  if (by_slot_[slot].empty() || setup_.kernel->executor().now() < handover_deadlines_[slot]) return;
  for (auto& [key, actor_entry] : by_slot_[slot]) {
    if (!actor_entry.is_leaving || std::exchange(actor_entry.is_overdue, true)) continue;
    actor_entry.is_stopping = true;
    actor_entry.actor->stop_without_waiting();
  }
}

void local_actors::list_leaving(std::size_t slot, std::vector<kept_key>& keys) {
  stop_overdue(slot);
  // An ask that came just before the deadline would be cut off.
  const bool has_time =
      handover_deadlines_[slot] - setup_.kernel->executor().now() > setup_.options.handover_timeout / 5;
  for (const auto& [key, actor_entry] : by_slot_[slot]) {
    if (!actor_entry.is_leaving) continue;
    const bool serves = has_time && !actor_entry.is_stopping;
    keys.push_back({hash_of(setup_.kind, key), serves ? actor_entry.actor->needed_depth() : std::uint8_t{0}});
  }
}

void local_actors::stop_stalled(std::size_t slot, const actor_kernel::stop_schedule& times) const {
  for (const auto& [key, actor_entry] : by_slot_[slot]) {
    if (actor_entry.actor->may_have_coroutines()) actor_entry.actor->stop_when_stalled(times);
  }
}

void local_actors::stop_idle(std::size_t slot) {
  for (auto& [key, actor_entry] : by_slot_[slot]) {
    if (actor_entry.is_stopping || actor_entry.is_leaving || ++actor_entry.idle_sweeps <= sweeps_per_timeout) continue;
    actor_entry.is_stopping = true;
    actor_entry.actor->handle_stop(stop_when::drained);
  }
}

}  // namespace muster::placement
