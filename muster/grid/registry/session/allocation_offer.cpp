// The part of `allocation_table` that handles a new `offer`, the list of allocatable objects.

#include <algorithm>

#include "muster/grid/registry/session/allocation_table.hpp"

namespace muster::grid::registry::session {

void allocation_table::handle_offer(offer new_offer) {
  if (new_offer == offer_) return;
  offer_ = std::move(new_offer);
  index_offer();
  restore_holders();
  for (auto it = waiters_.begin(); it != waiters_.end();) {
    const auto& [ticket, request] = *it++;
    if (queues_.contains(request.target)) {
      enqueue(ticket, request);
    } else {
      finish(ticket, fail(unknown_target_error(request.target)));
    }
  }
  pending_queues pending;
  for (auto& [target, target_queue] : queues_) add_pending(target_queue, pending);
  serve(std::move(pending));
}

void allocation_table::index_offer() {
  queues_.clear();
  objects_.clear();
  servers_.clear();
  for (const auto& server : offer_) {
    auto& state = servers_[server.id] = {&server, server.is_exclusive || owners_.contains(server.id)};
    for (const auto& offered : server.objects) {
      auto& object = objects_[offered.id] = {&offered, &state};
      queues_[offered.id].candidates.push_back(&object);
      queues_[offered.type].candidates.push_back(&object);
    }
  }
  const auto state_of = [](const object_state* object) { return object->server->offered->state; };
  for (auto& [target, target_queue] : queues_) {
    if (std::holds_alternative<Ice::Identity>(target)) continue;
    const auto best_state = state_of(std::ranges::min(target_queue.candidates, {}, state_of));
    const auto required_state = best_state == availability::unreachable ? best_state : availability::ready;
    // If all servers with objects of this type are disabled, a new request for the type fails instead of waiting.
    target_queue.is_enabled = best_state != availability::disabled;
    std::erase_if(target_queue.candidates,
                  [&](const object_state* object) { return state_of(object) != required_state; });
  }
}

void allocation_table::restore_holders() {
  held_count_ = 0;
  for (auto& [holder, state] : sessions_) {
    for (const auto& id : std::exchange(state.objects, {})) {
      effects_.changed_sessions.insert(holder);
      if (const auto found = objects_.find(id); found != objects_.end()) hold(holder, found->second);
    }
  }
  // `update_owner` may erase the current entry of `owners_`, so copy the key and advance first.
  for (auto it = owners_.begin(); it != owners_.end();) update_owner(std::string{(it++)->first});
  for (const auto& server : offer_) update_owner(server.id);
}

}  // namespace muster::grid::registry::session
