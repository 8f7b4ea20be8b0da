#include "muster/receptionist/routing.hpp"

#include <algorithm>
#include <unordered_map>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/gossip/stable_hash.hpp"

namespace muster::receptionist {

std::uint64_t rendezvous_rank(std::uint64_t key_hash, const actor_address& address) noexcept {
  return gossip::mixed(key_hash ^ rendezvous_seed(address.node.name, address.path));
}

std::uint64_t rendezvous_seed(std::string_view node_name, std::string_view path) noexcept {
  // Hash only the node's name and the actor's path, not the incarnations, so that a restarted actor keeps its keys.
  return gossip::hash_text(path, gossip::hash_text(node_name));
}

std::uint64_t next_list_number() noexcept {
  static std::atomic<std::uint64_t> last{0};
  return ++last;
}

const actor_kernel::backoff_table& backoffs_of(const actor_kernel::kernel_state& kernel) noexcept {
  return kernel.backoffs;
}

turn_counter shared_turn_counter(const std::shared_ptr<actor_kernel::kernel_state>& kernel, std::uint64_t target_hash) {
  auto& counters = kernel->routing_counters();
  return {kernel, &counters.at(target_hash % counters.size())};
}

struct load_table::shared {
  struct state {
    std::unordered_map<any_ref, std::size_t> counts;  ///< messages in flight to each actor; no entry if 0
    std::size_t next{0};    ///< the index at which the next search among the candidates starts
    std::uint64_t list{0};  ///< the candidates of the last search
    std::size_t floor{0};   ///< none of them has fewer messages in flight, so a search ends when it finds this count
  };
  actor_kernel::guarded<state> loads;
  turn_counter first_turn;  ///< guarded by the lock of `loads`; null after the first search
};

load_table::load_table(turn_counter first_turn) : shared_{std::make_shared<shared>()} {
  shared_->first_turn = std::move(first_turn);
}

std::size_t load_table::acquire_least_loaded(const candidates& among,
                                             const actor_kernel::backoff_table& backoffs) const {
  return shared_->loads.with([&](shared::state& loads) {
    if (const auto turn = std::exchange(shared_->first_turn, nullptr)) loads.next = (*turn)++;
    using load = std::pair<bool, std::size_t>;  // whether the actor waits for its restart, and its messages in flight
    std::size_t best = 0;
    load least{true, static_cast<std::size_t>(-1)};
    if (std::exchange(loads.list, among.list) != among.list) loads.floor = 0;
    std::size_t lowest = least.second;
    for (std::size_t i = 0; i < among.count && least > load{false, loads.floor}; ++i) {
      const std::size_t index = (loads.next + i) % among.count;
      const any_ref& actor = among.at(index);
      const auto found = loads.counts.find(actor);
      const load current{backoffs.contains(actor), found == loads.counts.end() ? 0 : found->second};
      lowest = std::min(lowest, current.second);
      if (current < least) {
        least = current;
        best = index;
      }
    }
    loads.floor = lowest;  // unchanged if the search has ended early
    loads.next = best + 1;
    ++loads.counts[among.at(best)];
    return best;
  });
}

void load_table::release(const any_ref& ref) const {
  shared_->loads.with([&](shared::state& loads) {
    const auto found = loads.counts.find(ref);
    if (found == loads.counts.end()) return;
    loads.floor = std::min(loads.floor, --found->second);
    if (found->second == 0) loads.counts.erase(found);
  });
}

std::size_t load_table::in_flight(const any_ref& ref) const {
  return shared_->loads.with([&](const shared::state& loads) {
    const auto found = loads.counts.find(ref);
    return found == loads.counts.end() ? 0 : found->second;
  });
}

}  // namespace muster::receptionist
