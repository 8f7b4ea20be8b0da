#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/backoff_table.hpp"

namespace muster::receptionist {

/// Returns the rank of an actor for a key. A router sends each key to the actor with the highest rank (rendezvous
/// hashing). Every node computes the same rank. The ranks for different keys are independent.
[[nodiscard]] std::uint64_t rendezvous_rank(std::uint64_t key_hash, const actor_address& address) noexcept;
/// The part of the rank that depends only on the actor. The rank is `gossip::mixed(key_hash ^ seed)`.
[[nodiscard]] std::uint64_t rendezvous_seed(std::string_view node_name, std::string_view path) noexcept;

using turn_counter = std::shared_ptr<std::atomic<std::size_t>>;

/// Returns the round-robin counter that the system's routers for one key or path share.
[[nodiscard]] turn_counter shared_turn_counter(const std::shared_ptr<actor_kernel::kernel_state>& kernel,
                                               std::uint64_t target_hash);

/// Returns a number that no other list of actors in this process has.
[[nodiscard]] std::uint64_t next_list_number() noexcept;
/// Returns the actors that the system's routers pass over.
[[nodiscard]] const actor_kernel::backoff_table& backoffs_of(const actor_kernel::kernel_state& kernel) noexcept;

/// Counts the messages in flight to each actor. Copies share the counts. Any thread may use it.
class load_table {
 public:
  /// `first_turn` decides the first tie, and is then incremented. It may be null.
  explicit load_table(turn_counter first_turn = nullptr);

  struct candidates {
    std::size_t count;   ///< must not be 0
    std::uint64_t list;  ///< equal numbers stand for the same actors; see `ref_index::number`
    std::function<const any_ref&(std::size_t)> at;
  };
  /// Returns the index of the least loaded candidate and increments its count. Ties are broken round robin. A candidate
  /// in `backoffs` is chosen only if all are.
  [[nodiscard]] std::size_t acquire_least_loaded(const candidates& among,
                                                 const actor_kernel::backoff_table& backoffs) const;
  void release(const any_ref& ref) const;
  [[nodiscard]] std::size_t in_flight(const any_ref& ref) const;

 private:
  struct shared;
  std::shared_ptr<shared> shared_;
};

}  // namespace muster::receptionist
