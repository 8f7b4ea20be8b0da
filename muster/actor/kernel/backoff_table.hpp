#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <set>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/guarded.hpp"

namespace muster::actor_kernel {

/// The actors of this node and of others that wait for their restart, so that routers can pass over them. An actor is
/// listed from the start of its backoff until a new instance has finished `on_start`. Thread-safe.
class backoff_table {
 public:
  /// Adds or removes an actor. The address of a local actor must have no node, because the node's identity can change.
  void set(const actor_address& actor, bool waits);
  /// Lists or unlists a local actor, and tells the other nodes.
  void set_local(cell& actor, bool waits);

  [[nodiscard]] std::size_t size() const noexcept { return size_.load(std::memory_order_relaxed); }
  /// `actor` must not be null. For nearly every actor that is not listed, this reads one counter and takes no lock.
  [[nodiscard]] bool contains(const any_ref& actor) const {
    const ref_target& target = *refs::target(actor);
    return counts_[target.incarnation().value() % counts_.size()].load(std::memory_order_relaxed) != 0 && has(target);
  }

 private:
  [[nodiscard]] bool has(const ref_target& target) const;

  guarded<std::set<actor_address>> actors_;
  std::atomic<std::size_t> size_{0};
  std::array<std::atomic<std::int32_t>, 509> counts_{};  // the listed actors, by the remainder of their incarnation
};

}  // namespace muster::actor_kernel
