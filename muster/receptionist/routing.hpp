#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "muster/actor/actor_ref.hpp"

namespace muster::receptionist {

/// Returns the rank of an actor for a key. A router sends each key to the actor with the highest rank (rendezvous
/// hashing). Every node computes the same rank. The ranks for different keys are independent.
[[nodiscard]] std::uint64_t rendezvous_rank(std::uint64_t key_hash, const actor_address& address) noexcept;

/// Counts the messages in flight to each actor. Copies share the counts. Any thread may use it.
class load_table {
 public:
  load_table();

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
