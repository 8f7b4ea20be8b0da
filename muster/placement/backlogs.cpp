// The part of `dispatcher` that forwards the messages which an actor left unhandled in a handoff. See
// docs/internals/protocols/placement.md.

#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/placement/dispatcher.hpp"

namespace muster::placement {

void dispatcher::add_to_backlog(state& locked, key_target& to, erased_message_ptr item, bytes encoded) {
  item->grant_credit();
  ++locked.exempt_count;
  locked.backlogs.try_emplace(std::string{to.key()}, backlog{&to})
      .first->second.messages.push_back({.to = &to,
                                         .item = std::move(item),
                                         .encoded = std::move(encoded),
                                         .deadline = instant_never,
                                         .is_exempt = true});
}

dispatcher::attempt dispatcher::deliver_to_leaving(state& locked, key_target& to, erased_message_ptr& item,
                                                   const bytes& encoded) {
  if (!locked.backlogs.contains(to.key())) return deliver(locked, to, item, local_actors::handoff_stage::leaves);
  add_to_backlog(locked, to, std::move(item), encoded);
  return actor_kernel::tell_outcome::accepted;
}

bool dispatcher::handle_ended(const actor_ended& notice) {
  return state_.with([&](state& locked) {
    auto [has_failed_to_start, leftovers] = locked.actors->handle_ended(notice);
    if (leftovers.empty()) return has_failed_to_start;
    const boost::intrusive_ptr<key_target> to{new key_target{shared_from_this(), notice.key}};
    for (auto& [item, encoded] : leftovers) add_to_backlog(locked, *to, std::move(item), std::move(encoded));
    return has_failed_to_start;
  });
}

void dispatcher::send_backlogs(state& locked, message_queue& finished) const {
  if (locked.backlogs.empty()) return;
  // Send only this many messages per call, so that senders do not wait long for the lock. The next flush continues with
  // the rest within 10 ms.
  std::size_t budget = 8192;
  const auto cluster_route = setup_.kernel->route();
  const instant now = setup_.kernel->executor().now();
  for (auto& [key, left] : locked.backlogs) {
    const actor_node* const owner = locked.table.remote_owner(left.to->slot());
    if (owner == nullptr || cluster_route == nullptr || !locked.table.is_leaving(left.to->hashed_key())) continue;
    // Use a path to which no message is ever sent, so that `has_room` checks only the link's capacity, and not an
    // actor's flow control.
    const actor_address link_to_owner{*owner, setup_.path + '/', any_incarnation};
    for (; !left.messages.empty() && budget > 0 && cluster_route->has_room(link_to_owner); --budget) {
      waiting_message& first = left.messages.front();
      if (may_expire(*first.item) && now >= first.item->request->time.deadline) {
        first.failure = dead_letter_reason::expired;
      }
      const attempt outcome = first.failure ? actor_kernel::tell_outcome::unreachable
                                            : send_to_node(locked, *owner, key, *first.item, first.encoded);
      if (!outcome) break;
      finish(locked, left.messages, left.messages.begin(), *outcome, finished);
    }
  }
}

void dispatcher::settle_backlogs(state& locked) const {
  for (auto next = locked.backlogs.begin(); next != locked.backlogs.end();) {
    auto& [key, left] = *next;
    const route_table& table = locked.table;
    const bool is_local = table.local()[left.to->slot()];
    const bool is_own = table.is_leaving(left.to->hashed_key());
    const bool is_moving = is_own
                               ? !is_local && (table.has_successor() || table.remote_owner(left.to->slot()) != nullptr)
                               : table.holder_of(left.to->hashed_key()).has_value();
    if (is_moving && !locked.is_closed) {
      ++next;
      continue;
    }
    const instant deadline =
        actor_kernel::deadline_after(setup_.kernel->executor().now(), setup_.options.waiting_timeout);
    for (waiting_message& entry : left.messages) {
      entry.deadline = deadline;
      // If no other host takes over the key, this flag makes the actor start on this node once more.
      entry.was_local = is_own != is_local;
    }
    if (!left.messages.empty()) {
      message_queue& queue = locked.waiting[key];
      queue.splice(queue.begin(), left.messages);
    }
    next = locked.backlogs.erase(next);
  }
}

void dispatcher::list_backlogs(const state& locked, const slot_set& slots, std::vector<pinned_key>& keys) {
  for (const auto& [key, left] : locked.backlogs) {
    const key_hash hash = left.to->hashed_key();
    if (!left.messages.empty() && slots[slot_of(hash)] && locked.table.is_leaving(hash)) keys.push_back({hash});
  }
}

}  // namespace muster::placement
