#include "muster/grid/locator/round_robin_counters.hpp"

#include "muster/grid/catalog/hash.hpp"

namespace muster::grid::locator {

round_robin_counters::round_robin_counters() : slots_{std::make_unique<std::array<slot, capacity>>()} {}

std::atomic<round_robin_turn>* round_robin_counters::last_turn_of(std::string_view group) noexcept {
  const std::uint64_t hash = catalog::hash_bytes(group) | 1U;  // never 0, which marks a free slot
  // Shift out the hash's lowest bit, which is always 1, before computing the slot index.
  const std::size_t first_slot = static_cast<std::size_t>(hash >> 1U) % capacity;
  for (std::size_t probe = 0; probe < probes_max; ++probe) {
    slot& entry = (*slots_)[(first_slot + probe) % capacity];
    std::uint64_t owner = entry.group.load(std::memory_order_relaxed);
    // If another thread claims the slot first, the exchange fails and loads the slot's new value into `owner`. That
    // thread may have claimed it for the same group.
    if (owner == 0 && entry.group.compare_exchange_strong(owner, hash, std::memory_order_relaxed)) owner = hash;
    if (owner == hash) return &entry.last_turn;
  }
  return nullptr;
}

}  // namespace muster::grid::locator
