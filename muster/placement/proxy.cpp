#include "muster/placement/proxy.hpp"

#include <algorithm>

namespace muster::placement {

void proxy::handle_request(const proxy_request& request) {
  stage& current = guests_[request.from].current;
  current = request.detaches ? std::max(current, stage::detaching) : stage::attaching;
}

void proxy::handle_lease_update(const cluster::lease_update& update) {
  status_.from = update.members->self;
  status_.reachable = update.members->reachable_nodes();
  status_.dead = update.dead;
}

std::set<actor_node> proxy::detaching_guests() const {
  std::set<actor_node> detaching;
  for (const auto& [guest, state] : guests_) {
    if (state.current == stage::detaching) detaching.insert(guest);
  }
  return detaching;
}

bool proxy::detach(const std::set<actor_node>& released, ownership& core) {
  if (released.empty()) return false;
  const std::uint64_t version = core.renew_status();
  for (const actor_node& guest : released) {
    guests_.at(guest).current = stage::confirming;
    guests_.at(guest).version = version;
  }
  return true;
}

std::vector<std::pair<actor_node, proxy_status>> proxy::poll_effects(const ownership& core) {
  std::vector<std::pair<actor_node, proxy_status>> out;
  const slot_set lossy = std::exchange(newly_lossy_, {});
  if (guests_.empty()) return out;
  status_.hosts = core.hosts();
  const bool has_changed = std::exchange(sent_status_, status_) != status_;
  for (auto next = guests_.begin(); next != guests_.end();) {
    auto& [guest, state] = *next;
    state.lossy |= lossy;
    const bool is_detached = state.current == stage::confirming && core.is_confirmed_by_reachable(state.version);
    if (is_detached || has_changed || state.current == stage::attaching) {
      proxy_status& guest_status = out.emplace_back(guest, status_).second;
      guest_status.is_detached = is_detached;
      guest_status.lossy = state.lossy;
    }
    state.current = std::max(state.current, stage::attached);
    next = is_detached ? guests_.erase(next) : std::next(next);
  }
  return out;
}

bool proxy::has(stage wanted) const {
  return std::ranges::any_of(guests_, [&](const auto& entry) { return entry.second.current == wanted; });
}

}  // namespace muster::placement
