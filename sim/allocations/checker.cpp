#include "sim/allocations/checker.hpp"

namespace muster::sim::allocations {
namespace {

using grid::registry::session::availability;

bool matches(const grid::registry::session::offered_object& object,
             const grid::registry::session::allocation_target& target) {
  const auto* id = std::get_if<Ice::Identity>(&target);
  return id != nullptr ? object.id == *id : object.type == std::get<std::string>(target);
}

}  // namespace

// --- Inputs ---

void checker::handle_offer(const grid::registry::session::offer& new_offer) {
  offer_ = new_offer;
  // Forgets the objects that are no longer offered.
  std::erase_if(holders_,
                [this](const auto& entry) { return server_states_for({entry.second, entry.first, {}}).empty(); });
  update_owners();
}

bool checker::handle_release(grid::registry::session::session_id holder, const Ice::Identity& id) {
  const auto erased =
      std::erase_if(holders_, [&](const auto& entry) { return entry.first == id && entry.second == holder; });
  update_owners();
  return erased != 0;
}

void checker::handle_ended(grid::registry::session::session_id id) {
  ended_sessions_.insert(id);
  std::erase_if(holders_, [&](const auto& entry) { return entry.second == id; });
  update_owners();
}

// --- Checks ---

result<void> checker::check(const grid::registry::session::allocation_effects& effects, instant now) {
  for (const auto& answer : effects.answers) {
    if (auto checked = check(answer, now); !checked) return checked;
  }
  for (const auto& [ticket, pending] : waiting_) {
    const bool must_fail =
        pending.deadline <= now || ended_sessions_.contains(pending.requester) || server_states_for(pending).empty();
    if (must_fail || !grantable_objects(pending).empty()) {
      return fail(errc::conflict, "request {} still waits, although it should have been answered", ticket);
    }
  }
  for (const auto& [server, owner] : effects.owner_changes) {
    announced_owners_.erase(server);
    if (owner) announced_owners_.emplace(server, *owner);
  }
  if (announced_owners_ != owners_) return fail(errc::conflict, "a server has the wrong owner");
  return {};
}

result<void> checker::check(const grid::registry::session::allocation_effects::answer& answer, instant now) {
  const auto entry = waiting_.extract(answer.ticket);
  if (entry.empty()) return fail(errc::conflict, "request {} is answered twice", answer.ticket);
  const auto& pending = entry.mapped();
  if (!answer.outcome) {
    if (may_fail(pending, answer.outcome.error().code, now)) return {};
    return fail(errc::conflict, "request {} fails without a reason", answer.ticket);
  }
  if (!grantable_objects(pending).contains(*answer.outcome)) {
    return fail(errc::conflict, "request {} gets an object that is not free for it", answer.ticket);
  }
  for (const auto& [ticket, other] : waiting_) {
    if (ticket < answer.ticket && !grantable_objects(other).empty()) {
      return fail(errc::conflict, "request {} overtakes request {}", answer.ticket, ticket);
    }
  }
  holders_.emplace(*answer.outcome, pending.requester);
  update_owners();
  return {};
}

bool checker::may_fail(const request& pending, errc code, instant now) const {
  if (code == errc::timed_out) return pending.deadline <= now && grantable_objects(pending).empty();
  const auto states = server_states_for(pending);
  if (states.empty() || ended_sessions_.contains(pending.requester)) return true;
  const auto* id = std::get_if<Ice::Identity>(&pending.target);
  if (id == nullptr) return states == std::set{availability::disabled};
  return holders_.contains(*id) && holders_.at(*id) == pending.requester;
}

// --- The model ---

std::set<Ice::Identity> checker::grantable_objects(const request& pending) const {
  if (ended_sessions_.contains(pending.requester)) return {};
  const auto states = server_states_for(pending);
  // A request by type gets an object of a `ready` server. It falls back to an `unreachable` server only if no server
  // with that type is `ready` or `node_awaited` (its node is expected to report the server's state soon).
  const bool has_ready_or_awaited = states.contains(availability::ready) || states.contains(availability::node_awaited);
  const auto required_state = has_ready_or_awaited ? availability::ready : availability::unreachable;
  std::set<Ice::Identity> objects;
  for (const auto& server : offer_) {
    if (std::holds_alternative<std::string>(pending.target) && server.state != required_state) continue;
    for (const auto& object : server.objects) {
      if (!matches(object, pending.target) || holders_.contains(object.id)) continue;
      auto other_holders = holders_of(server);
      other_holders.erase(pending.requester);
      if (other_holders.empty() || !is_exclusive(server)) objects.insert(object.id);
    }
  }
  return objects;
}

std::set<availability> checker::server_states_for(const request& pending) const {
  std::set<availability> states;
  for (const auto& server : offer_) {
    for (const auto& object : server.objects) {
      if (matches(object, pending.target)) states.insert(server.state);
    }
  }
  return states;
}

std::set<grid::registry::session::session_id> checker::holders_of(
    const grid::registry::session::offered_server& server) const {
  std::set<grid::registry::session::session_id> sessions;
  for (const auto& object : server.objects) {
    if (const auto found = holders_.find(object.id); found != holders_.end()) sessions.insert(found->second);
  }
  return sessions;
}

bool checker::is_exclusive(const grid::registry::session::offered_server& server) const {
  return server.is_exclusive || owners_.contains(server.id);
}

void checker::update_owners() {
  std::map<std::string, grid::registry::session::session_id> new_owners;
  for (const auto& server : offer_) {
    const auto sessions = holders_of(server);
    if (sessions.size() == 1 && is_exclusive(server)) new_owners.emplace(server.id, *sessions.begin());
  }
  owners_ = std::move(new_owners);
}

}  // namespace muster::sim::allocations
