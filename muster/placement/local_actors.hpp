#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "muster/actor/lease.hpp"
#include "muster/placement/actor_factory.hpp"
#include "muster/placement/setup.hpp"

namespace muster::placement {

/// The actors that run on this node for one *region*, that is, for one singleton or one kind of entities. Each actor
/// has a key, and a key gets a new actor only after the former one has ended. Keys are hashed into *slots*, and each
/// slot is assigned to one node (slots.hpp). Not thread-safe: the `dispatcher` calls this class under a lock.
class local_actors {
 public:
  /// Call `stop_idle` for each slot this many times per `placement_options::idle_timeout`. Each call is a *sweep*.
  static constexpr std::uint8_t sweeps_per_timeout = 4;

  local_actors(const region_setup& setup, actor_factory factory, actor_ref<actor_ended> region);

  /// Sets the lease (the time-limited right to run) for actors that start from now on. They stop when it expires.
  void set_lease(std::shared_ptr<const actor_kernel::lease> lease) noexcept { lease_ = std::move(lease); }

  /// Passes the message to the actor for `to.key()`. An entity that is not running is started first. Takes ownership of
  /// `item` if the outcome is `accepted`. Returns nullopt if the caller should keep the message and try again later:
  /// there is no valid lease, the singleton has not started, or the key's actor is stopping.
  [[nodiscard]] std::optional<actor_kernel::tell_outcome> deliver(const key_endpoint& to, erased_message_ptr& item);
  /// Returns the new actor, or null if the key already has an actor or no actor can start now.
  [[nodiscard]] actor_kernel::endpoint_ptr start(std::size_t slot, std::string_view key);
  /// Returns true if the actor has failed at its start.
  bool handle_ended(const actor_ended& notice);
  /// The actor for `to.key()`, or null.
  [[nodiscard]] actor_kernel::endpoint_ptr find(const key_endpoint& to) const;

  /// Asks the slot's actors to handle their queued messages and then stop. Returns true if all have already ended.
  /// Call it repeatedly: after `handover_timeout` the actors no longer wait for their coroutines.
  [[nodiscard]] bool stop_all(std::size_t slot);
  void stop_idle(std::size_t slot);

  [[nodiscard]] bool has_lease() const;
  [[nodiscard]] std::size_t size() const noexcept { return size_; }

 private:
  struct entry {
    boost::intrusive_ptr<actor_kernel::cell> actor;
    std::uint8_t idle_sweeps{0};  // the calls of `stop_idle` since the last message
    bool is_stopping{false};

    void stop();
  };

  const region_setup& setup_;
  const actor_factory factory_;
  const actor_ref<actor_ended> region_;
  std::shared_ptr<const actor_kernel::lease> lease_;
  std::vector<std::map<std::string_view, entry>> by_slot_;  // the keys point into the actors' paths
  slot_set all_stopping_;                                   // slots whose actors were all asked to stop
  std::vector<instant> handover_deadlines_;                 // by slot; valid for those in `all_stopping_`
  std::size_t size_{0};
};

}  // namespace muster::placement
