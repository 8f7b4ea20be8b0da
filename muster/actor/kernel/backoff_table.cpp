#include "muster/actor/kernel/backoff_table.hpp"

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::actor_kernel {

void backoff_table::set(const actor_address& actor, bool waits) {
  actors_.with([&](auto& listed) {
    if (waits ? !listed.insert(actor).second : listed.erase(actor) == 0) return;
    counts_[actor.incarnation.value() % counts_.size()] += waits ? 1 : -1;
    size_ = listed.size();
  });
}

void backoff_table::set_local(cell& actor, bool waits) {
  set({{}, actor.path(), actor.incarnation()}, waits);
  if (const auto route = actor.kernel().route()) route->announce_backoff(actor.address(), waits);
}

bool backoff_table::has(const ref_target& target) const {
  const actor_address address{target.is_remote() ? target.node() : actor_node{}, target.path(), target.incarnation()};
  return actors_.with([&](const auto& listed) { return listed.contains(address); });
}

}  // namespace muster::actor_kernel
