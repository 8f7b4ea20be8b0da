// The part of `allocation_table` that handles a new `offer`: the list of servers and objects that sessions can
// allocate.

#include <algorithm>

#include "muster/session/allocation_table.hpp"

namespace muster::session {

void allocation_table::handle_offer(offer present) {
  if (present == offer_) return;
  offer_ = std::move(present);
  index_offer();
  restore_holders();
  for (auto next = waiters_.begin(); next != waiters_.end();) {
    const auto& [ticket, request] = *next++;
    if (queues_.contains(request.target)) {
      enqueue(ticket, request);
    } else {
      finish(ticket, fail(unknown(request.target)));
    }
  }
  pending_queues pending;
  for (const auto& [target, target_queue] : queues_) schedule(target_queue, pending);
  serve(std::move(pending));
}

void allocation_table::index_offer() {
  queues_.clear();
  objects_.clear();
  servers_.clear();
  for (const auto& server : offer_) {
    auto& host = servers_[server.id] = {&server, server.is_exclusive || owners_.contains(server.id)};
    for (const auto& offered : server.objects) {
      auto& object = objects_[offered.id] = {&offered, &host};
      queues_[offered.id].choices.push_back(&object);
      queues_[offered.type].choices.push_back(&object);
    }
  }
  const auto state_of = [](const object_state* object) { return object->host->offered->state; };
  for (auto& [target, target_queue] : queues_) {
    if (std::holds_alternative<Ice::Identity>(target)) continue;
    const auto best = state_of(std::ranges::min(target_queue.choices, {}, state_of));
    const auto chosen = best == availability::unreachable ? best : availability::ready;
    target_queue.is_enabled = best != availability::disabled;
    std::erase_if(target_queue.choices, [&](const object_state* object) { return state_of(object) != chosen; });
  }
}

void allocation_table::restore_holders() {
  held_ = 0;
  for (auto& [holder, own] : clients_) {
    for (const auto& id : std::exchange(own.objects, {})) {
      effects_.changed_sessions.insert(holder);
      if (const auto found = objects_.find(id); found != objects_.end()) hold(holder, found->second);
    }
  }
  for (auto next = owners_.begin(); next != owners_.end();) update_owner(std::string{(next++)->first});
  for (const auto& server : offer_) update_owner(server.id);
}

}  // namespace muster::session
