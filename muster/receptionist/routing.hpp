#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "muster/actor/actor_ref.hpp"

namespace muster::receptionist {

/// Returns the rank of an actor for a key. A router sends each key to the actor with the highest rank (rendezvous
/// hashing). Every node computes the same rank. The ranks for different keys are independent.
[[nodiscard]] std::uint64_t rendezvous_rank(std::uint64_t key_hash, const actor_address& address) noexcept;

using turn_counter = std::shared_ptr<std::atomic<std::size_t>>;

/// Returns the round-robin counter that the system's routers for one key or path share.
[[nodiscard]] turn_counter shared_turn_counter(const std::shared_ptr<actor_kernel::kernel_state>& kernel,
                                               std::uint64_t target_hash);

/// Counts the messages in flight to each actor. Copies share the counts. Any thread may use it.
class load_table {
 public:
  /// `first_turn` decides the first tie, and is then incremented. It may be null.
  explicit load_table(turn_counter first_turn = nullptr);

  /// Returns the index of the least loaded candidate and increments its count. Ties are broken round robin.
  /// `candidates` must not be empty.
  [[nodiscard]] std::size_t acquire_least_loaded(std::span<const any_ref> candidates) const;
  void release(const any_ref& ref) const;
  [[nodiscard]] std::size_t in_flight(const any_ref& ref) const;

 private:
  struct shared;
  std::shared_ptr<shared> shared_;
};

}  // namespace muster::receptionist
