#include "muster/grid/registry/session/allocation_table.hpp"

#include "muster/grid/catalog/identity.hpp"

namespace muster::grid::registry::session {
namespace {

error already_held_error() { return {errc::conflict, "already allocated by the session"}; }

}  // namespace

// --- Requests ---

allocation_ticket allocation_table::handle_request(session_id requester, const allocation_target& target,
                                                   instant deadline) {
  const allocation_ticket ticket{++last_ticket_};
  if (auto checked = check(requester, target); !checked) {
    effects_.answers.push_back({ticket, requester, fail(std::move(checked).error())});
    return ticket;
  }
  auto& tickets = sessions_[requester].tickets;
  tickets.insert(ticket);
  if (deadline != instant_never) deadlines_.emplace(deadline, ticket);
  enqueue(ticket, waiters_[ticket] = {requester, target, deadline});
  serve({{ticket, &queues_.at(target)}});
  // The limits are checked last, so that a session gets a free object even if too many requests are waiting.
  if (tickets.size() > limits_.waiting_per_session_max) {
    finish(ticket, fail(errc::limit_exceeded,
                        "{} allocations of this session are already waiting, which is the limit; try again later",
                        tickets.size() - 1));
  } else if (waiters_.size() > limits_.waiting_max) {
    finish(ticket, fail(errc::limit_exceeded,
                        "{} allocations are already waiting at this registry, which is the limit; try again later",
                        limits_.waiting_max));
  }
  return ticket;
}

result<void> allocation_table::check(session_id requester, const allocation_target& target) const {
  const auto target_queue = queues_.find(target);
  if (target_queue == queues_.end()) return fail(unknown_target_error(target));
  if (const auto* id = std::get_if<Ice::Identity>(&target)) {
    if (objects_of(requester).contains(*id)) return fail(already_held_error());
  } else if (!target_queue->second.is_enabled) {
    return fail(errc::unavailable, "no allocatable objects with type `{}' enabled", std::get<std::string>(target));
  }
  return {};
}

error allocation_table::unknown_target_error(const allocation_target& target) {
  if (const auto* type = std::get_if<std::string>(&target)) {
    return {errc::unavailable, fmt::format("no allocatable objects with type `{}' registered", *type)};
  }
  const auto id = catalog::to_text(catalog::view_of(std::get<Ice::Identity>(target)));
  return {errc::not_found, fmt::format("no allocatable object has the identity `{}'", id)};
}

void allocation_table::enqueue(allocation_ticket ticket, const waiter& request) {
  auto& target_queue = queues_.at(request.target);
  target_queue.tickets.insert(ticket);
  target_queue.by_session.emplace(request.requester, ticket);
}

void allocation_table::finish(allocation_ticket ticket, result<Ice::Identity> outcome) {
  const auto& request = waiters_.at(ticket);
  if (const auto target_queue = queues_.find(request.target); target_queue != queues_.end()) {
    target_queue->second.tickets.erase(ticket);
    target_queue->second.by_session.erase({request.requester, ticket});
  }
  sessions_.at(request.requester).tickets.erase(ticket);
  deadlines_.erase({request.deadline, ticket});
  effects_.answers.push_back({ticket, request.requester, std::move(outcome)});
  waiters_.erase(ticket);
}

void allocation_table::fail_all_requests(const error& cause) {
  while (!waiters_.empty()) finish(waiters_.begin()->first, fail(cause));
}

// --- Grants ---

std::optional<allocation_ticket> allocation_table::queue::first_ticket_of(session_id requester) const {
  const auto first = by_session.lower_bound({requester, allocation_ticket{}});
  if (first == by_session.end() || first->first != requester) return std::nullopt;
  return first->second;
}

void allocation_table::add_pending(queue& target_queue, pending_queues& pending) {
  if (!target_queue.tickets.empty()) pending.emplace(*target_queue.tickets.begin(), &target_queue);
}

// Grants requests from the queues in `pending`, oldest first. Suppose that in one queue ticket 3 is blocked and ticket
// 7 is grantable. The queue goes back into `pending` with the key 7, so that older requests of other queues come first.
// Ticket 3 needs no second look, because a grant never unblocks another request.
void allocation_table::serve(pending_queues pending) {
  while (!pending.empty()) {
    const auto [ticket, target_queue] = *pending.begin();
    pending.erase(pending.begin());
    const auto next_match = oldest_grantable(*target_queue);
    if (!next_match) continue;
    if (next_match->ticket == ticket) grant(*next_match);
    pending.emplace(next_match->ticket, target_queue);
  }
}

// Examines the candidates in a random order, so that each object that the request could get is equally likely. The
// search ends at the first object for the queue's oldest request.
std::optional<allocation_table::match> allocation_table::oldest_grantable(queue& target_queue) {
  if (target_queue.tickets.empty()) return std::nullopt;
  std::optional<match> oldest;
  auto& candidates = target_queue.candidates;
  for (auto remaining = candidates.size(); remaining > 0; --remaining) {
    std::swap(candidates[random_.below(remaining)], candidates[remaining - 1]);
    auto* object = candidates[remaining - 1];
    ++examined_count_;
    if (object->is_held) {
      object->dropped_by.push_back(&target_queue);
      candidates[remaining - 1] = candidates.back();
      candidates.pop_back();
      continue;
    }
    const auto& holders = object->server->holders;
    const bool is_reserved = object->server->is_exclusive && !holders.empty();
    if (is_reserved && holders.size() > 1) continue;
    const auto ticket =
        is_reserved ? target_queue.first_ticket_of(holders.begin()->first) : *target_queue.tickets.begin();
    if (ticket && (!oldest || *ticket < oldest->ticket)) oldest = match{*ticket, object};
    if (ticket == *target_queue.tickets.begin()) break;
  }
  return oldest;
}

void allocation_table::grant(const match& next_match) {
  const auto requester = waiters_.at(next_match.ticket).requester;
  const auto& id = next_match.object->offered->id;
  hold(requester, *next_match.object);
  update_owner(next_match.object->server->offered->id);
  finish(next_match.ticket, id);
  // The session's other requests for this object fail. Otherwise they would wait for an object that the session holds.
  while (const auto duplicate = queues_.at(id).first_ticket_of(requester)) {
    finish(*duplicate, fail(already_held_error()));
  }
}

void allocation_table::hold(session_id holder, object_state& object) {
  object.is_held = true;
  ++object.server->holders[holder];
  ++held_count_;
  sessions_.at(holder).objects.insert(object.offered->id);
  effects_.changed_sessions.insert(holder);
}

void allocation_table::update_owner(const std::string& server) {
  std::optional<session_id> owner;
  if (const auto found = servers_.find(server); found != servers_.end()) {
    auto& [offered, is_exclusive, holders] = found->second;
    if (is_exclusive && holders.size() == 1) owner = holders.begin()->first;
    if (!owner) is_exclusive = offered->is_exclusive;
  }
  if (owner == owner_of(server)) return;
  effects_.owner_changes.push_back({server, owner});
  if (owner) {
    owners_[server] = *owner;
    effects_.changed_sessions.insert(*owner);
  } else {
    owners_.erase(server);
  }
}

// --- Releases ---

result<void> allocation_table::handle_release(session_id holder, const Ice::Identity& id) {
  const auto object = objects_.find(id);
  if (object == objects_.end()) return fail(unknown_target_error(id));
  if (!objects_of(holder).contains(id)) return fail(errc::conflict, "can't release object which is not allocated");
  pending_queues pending;
  release(holder, object->second, pending);
  serve(std::move(pending));
  return {};
}

void allocation_table::handle_ended(session_id session) {
  const auto found = sessions_.find(session);
  if (found == sessions_.end()) return;
  const auto& state = found->second;
  while (!state.tickets.empty()) finish(*state.tickets.begin(), fail(errc::unavailable, "session destroyed"));
  pending_queues pending;
  while (!state.objects.empty()) release(session, objects_.at(*state.objects.begin()), pending);
  sessions_.erase(found);
  serve(std::move(pending));
}

void allocation_table::release(session_id holder, object_state& object, pending_queues& pending) {
  const auto add_queues_of = [&](const offered_object& freed) {
    add_pending(queues_.at(freed.id), pending);
    add_pending(queues_.at(freed.type), pending);
  };
  object.is_held = false;
  for (auto* target_queue : std::exchange(object.dropped_by, {})) target_queue->candidates.push_back(&object);
  --held_count_;
  sessions_.at(holder).objects.erase(object.offered->id);
  effects_.changed_sessions.insert(holder);
  add_queues_of(*object.offered);

  auto& server = *object.server;
  if (--server.holders.at(holder) != 0) return;
  server.holders.erase(holder);
  if (!server.is_exclusive) return;
  update_owner(server.offered->id);
  for (const auto& sibling : server.offered->objects) add_queues_of(sibling);
}

// --- Effects and state ---

allocation_effects allocation_table::poll_effects(instant now) {
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
    finish(deadlines_.begin()->second, fail(errc::timed_out, "no object became free within the allocation timeout"));
  }
  return std::exchange(effects_, {});
}

instant allocation_table::next_deadline() const noexcept {
  return deadlines_.empty() ? instant_never : deadlines_.begin()->first;
}

const std::set<Ice::Identity>& allocation_table::objects_of(session_id holder) const {
  static const std::set<Ice::Identity> none;
  const auto found = sessions_.find(holder);
  return found == sessions_.end() ? none : found->second.objects;
}

std::optional<session_id> allocation_table::owner_of(const std::string& server) const {
  const auto found = owners_.find(server);
  return found == owners_.end() ? std::nullopt : std::optional{found->second};
}

}  // namespace muster::grid::registry::session
