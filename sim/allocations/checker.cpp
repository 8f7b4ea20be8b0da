#include "sim/allocations/checker.hpp"

namespace muster::sim::allocations {
namespace {

using session::availability;

bool fits(const session::offered_object& object, const session::allocation_target& target) {
  const auto* id = std::get_if<Ice::Identity>(&target);
  return id != nullptr ? object.id == *id : object.type == std::get<std::string>(target);
}

}  // namespace

// --- Inputs ---

void checker::handle_offer(const session::offer& present) {
  offer_ = present;
  std::erase_if(holders_, [this](const auto& held) { return states_for({held.second, held.first, {}}).empty(); });
  update_owners();
}

bool checker::handle_release(session::session_id holder, const Ice::Identity& id) {
  const auto erased =
      std::erase_if(holders_, [&](const auto& held) { return held.first == id && held.second == holder; });
  update_owners();
  return erased != 0;
}

void checker::handle_ended(session::session_id ended) {
  ended_.insert(ended);
  std::erase_if(holders_, [&](const auto& held) { return held.second == ended; });
  update_owners();
}

// --- Promises ---

result<void> checker::check(const session::allocation_effects& effects, instant now) {
  for (const auto& answer : effects.answers) {
    if (auto verdict = check(answer, now); !verdict) return verdict;
  }
  for (const auto& [ticket, asked] : waiting_) {
    const bool is_over = asked.deadline <= now || ended_.contains(asked.requester) || states_for(asked).empty();
    if (is_over || !grantable(asked).empty()) {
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

result<void> checker::check(const session::allocation_effects::answer& answer, instant now) {
  const auto answered = waiting_.extract(answer.ticket);
  if (answered.empty()) return fail(errc::conflict, "request {} is answered twice", answer.ticket);
  const auto& asked = answered.mapped();
  if (!answer.outcome) {
    if (may_fail(asked, answer.outcome.error().code, now)) return {};
    return fail(errc::conflict, "request {} fails without a reason", answer.ticket);
  }
  if (!grantable(asked).contains(*answer.outcome)) {
    return fail(errc::conflict, "request {} gets an object that is not free for it", answer.ticket);
  }
  for (const auto& [ticket, other] : waiting_) {
    if (ticket < answer.ticket && !grantable(other).empty()) {
      return fail(errc::conflict, "request {} overtakes request {}", answer.ticket, ticket);
    }
  }
  holders_.emplace(*answer.outcome, asked.requester);
  update_owners();
  return {};
}

bool checker::may_fail(const request& asked, errc code, instant now) const {
  if (code == errc::timed_out) return asked.deadline <= now && grantable(asked).empty();
  const auto states = states_for(asked);
  if (states.empty() || ended_.contains(asked.requester)) return true;
  const auto* id = std::get_if<Ice::Identity>(&asked.target);
  if (id == nullptr) return states == std::set{availability::disabled};
  return holders_.contains(*id) && holders_.at(*id) == asked.requester;
}

// --- The model ---

std::set<Ice::Identity> checker::grantable(const request& asked) const {
  if (ended_.contains(asked.requester)) return {};
  const auto states = states_for(asked);
  const bool has_node = states.contains(availability::ready) || states.contains(availability::awaited);
  const auto needed = has_node ? availability::ready : availability::unreachable;
  std::set<Ice::Identity> objects;
  for (const auto& server : offer_) {
    if (std::holds_alternative<std::string>(asked.target) && server.state != needed) continue;
    for (const auto& object : server.objects) {
      if (!fits(object, asked.target) || holders_.contains(object.id)) continue;
      auto others = holders_of(server);
      others.erase(asked.requester);
      if (others.empty() || !is_exclusive(server)) objects.insert(object.id);
    }
  }
  return objects;
}

std::set<availability> checker::states_for(const request& asked) const {
  std::set<availability> states;
  for (const auto& server : offer_) {
    for (const auto& object : server.objects) {
      if (fits(object, asked.target)) states.insert(server.state);
    }
  }
  return states;
}

std::set<session::session_id> checker::holders_of(const session::offered_server& server) const {
  std::set<session::session_id> sessions;
  for (const auto& object : server.objects) {
    if (const auto held = holders_.find(object.id); held != holders_.end()) sessions.insert(held->second);
  }
  return sessions;
}

bool checker::is_exclusive(const session::offered_server& server) const {
  return server.is_exclusive || owners_.contains(server.id);
}

void checker::update_owners() {
  std::map<std::string, session::session_id> present;
  for (const auto& server : offer_) {
    const auto sessions = holders_of(server);
    if (sessions.size() == 1 && is_exclusive(server)) present.emplace(server.id, *sessions.begin());
  }
  owners_ = std::move(present);
}

}  // namespace muster::sim::allocations
