#include "muster/receptionist/routing.hpp"

#include <unordered_map>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/gossip/stable_hash.hpp"

namespace muster::receptionist {

std::uint64_t rendezvous_rank(std::uint64_t key_hash, const actor_address& address) noexcept {
  // Hash only the node's name and the actor's path, not the incarnations, so that a restarted actor keeps its keys.
  const std::uint64_t node_hash = gossip::hash_text(address.node.name);
  return gossip::mixed(key_hash ^ gossip::hash_text(address.path, node_hash));
}

turn_counter shared_turn_counter(const std::shared_ptr<actor_kernel::kernel_state>& kernel, std::uint64_t target_hash) {
  auto& counters = kernel->routing_counters();
  return {kernel, &counters.at(target_hash % counters.size())};
}

struct load_table::shared {
  struct state {
    std::unordered_map<any_ref, std::size_t> counts;  ///< messages in flight to each actor; no entry if 0
    std::size_t next{0};  ///< the index at which the next search among the candidates starts
  };
  actor_kernel::guarded<state> loads;
  turn_counter first_turn;  ///< guarded by the lock of `loads`; null after the first search
};

load_table::load_table(turn_counter first_turn) : shared_{std::make_shared<shared>()} {
  shared_->first_turn = std::move(first_turn);
}

std::size_t load_table::acquire_least_loaded(std::span<const any_ref> candidates) const {
  return shared_->loads.with([&](shared::state& loads) {
    if (const auto turn = std::exchange(shared_->first_turn, nullptr)) loads.next = (*turn)++;
    const std::size_t first = loads.next % candidates.size();
    std::size_t best = first;
    std::size_t best_count = static_cast<std::size_t>(-1);
    for (std::size_t i = 0; i < candidates.size(); ++i) {
      const std::size_t index = (first + i) % candidates.size();
      const auto found = loads.counts.find(candidates[index]);
      const std::size_t count = found == loads.counts.end() ? 0 : found->second;
      if (count < best_count) {
        best_count = count;
        best = index;
      }
      if (best_count == 0) break;
    }
    loads.next = best + 1;
    ++loads.counts[candidates[best]];
    return best;
  });
}

void load_table::release(const any_ref& ref) const {
  shared_->loads.with([&](shared::state& loads) {
    const auto found = loads.counts.find(ref);
    if (found != loads.counts.end() && --found->second == 0) loads.counts.erase(found);
  });
}

std::size_t load_table::in_flight(const any_ref& ref) const {
  return shared_->loads.with([&](const shared::state& loads) {
    const auto found = loads.counts.find(ref);
    return found == loads.counts.end() ? 0 : found->second;
  });
}

}  // namespace muster::receptionist
