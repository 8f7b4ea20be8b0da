#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <unordered_map>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/guarded.hpp"

namespace muster::receptionist {

/// Returns the rank of an actor for a key in rendezvous hashing. Every node computes the same rank. The ranks for
/// different keys are independent.
[[nodiscard]] std::uint64_t rendezvous_rank(std::uint64_t key_hash, const actor_address& of) noexcept;

/// Counts the messages in flight to each actor. Any thread may use it.
class load_table {
 public:
  /// Returns the index of the least loaded candidate and increments its count. Ties are broken round robin.
  /// `candidates` must not be empty.
  [[nodiscard]] std::size_t take_least(std::span<const any_ref> candidates);
  void give_back(const any_ref& ref);
  [[nodiscard]] std::size_t in_flight(const any_ref& ref) const;
  /// The number of actors with messages in flight.
  [[nodiscard]] std::size_t size() const;

 private:
  struct state {
    std::unordered_map<any_ref, std::size_t> counts;  ///< zero counts are removed
    std::size_t next{0};
  };
  actor_kernel::guarded<state> state_;
};

}  // namespace muster::receptionist
