#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "muster/actor/kernel/handler_history.hpp"
#include "muster/actor/kernel/lease.hpp"
#include "muster/placement/actor_factory.hpp"
#include "muster/placement/handoff_policy.hpp"
#include "muster/placement/pinned_keys.hpp"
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

  /// Sets whether another host would take over the messages that a leaving actor has not handled.
  void set_has_successor(bool has_successor) noexcept { has_successor_ = has_successor; }

  /// Whether an actor stays on this node. An actor *leaves* if this node is giving up its slot. It then finishes its
  /// work, and stops as soon as it has none.
  enum class handoff_stage : std::uint8_t { stays, leaves };

  /// Sets the function that passes `item` to the actor's handler. Call it before `deliver`.
  void prepare(erased_message& item) const noexcept { item.set_deliver_function(factory_.deliver); }
  /// Passes the message to the actor for `to.key()`. An entity that is not running is started first, and so is a
  /// singleton that is being handed off (`handoff_stage::leaves`). The actor owns `item` if the outcome is `accepted`.
  /// Returns nullopt if the caller should keep the message and try again later: there is no valid lease, the singleton
  /// has not started, or the key's actor is stopping.
  [[nodiscard]] std::optional<actor_kernel::tell_outcome> deliver(const key_target& to, actor_kernel::envelope& item,
                                                                  handoff_stage stay);
  /// Starts an actor for the key. Returns the new actor, or null if the key already has an actor or no actor can start
  /// now.
  [[nodiscard]] actor_kernel::ref_target_ptr start(std::size_t slot, std::string_view key,
                                                   handoff_stage stay = handoff_stage::stays);
  struct remains {
    bool has_failed_to_start{false};
    std::vector<leftover> leftovers{};
  };
  [[nodiscard]] remains handle_ended(const actor_ended& notice);
  /// The actor for `to.key()`, or null.
  [[nodiscard]] actor_kernel::ref_target_ptr find(const key_target& to) const;

  /// Asks the slot's actors to finish their work and stop. Returns true if all have already ended. Until then, call
  /// this function or `list_leaving` repeatedly. Both move each actor to the stage of its handoff (`handoff_policy`)
  /// that is due, and stop waiting for its coroutines after `handover_timeout`.
  [[nodiscard]] bool stop_all(std::size_t slot);
  void list_leaving(std::size_t slot, std::vector<pinned_key>& keys);
  /// Makes the slot's actors stop if, after `times.stall_deadline`, all their coroutines have stalled. See
  /// `life_driver::stop_when_stalled`.
  void stop_stalled(std::size_t slot, const actor_kernel::stop_schedule& times) const;
  void stop_idle(std::size_t slot);

  [[nodiscard]] bool has_lease() const;
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] std::size_t size_of(std::size_t slot) const noexcept { return by_slot_[slot].size(); }
  /// The total number of coroutines that forced stops have destroyed. An actor's coroutines count once it has ended.
  [[nodiscard]] std::uint64_t lost_coroutines() const noexcept { return lost_coroutines_; }
  /// How often the handoffs have checked an actor for its stage and deadline, in total. It is a measure of their cost.
  [[nodiscard]] std::uint64_t handoff_checks() const noexcept { return handoff_checks_; }

 private:
  struct entry {
    boost::intrusive_ptr<actor_kernel::cell> actor;
    handoff_policy& rules;        // owned by `actor`
    std::uint8_t idle_sweeps{0};  // the calls of `stop_idle` since the last message
    bool is_overdue{false};       // the actor's handoff has exceeded `handover_timeout`, so it accepts no more messages

    [[nodiscard]] bool is_leaving() const noexcept { return rules.current() != handoff_policy::stage::stays; }
  };

  /// The handoff of one slot's actors.
  struct slot_handoff {
    instant since{};  // when its actors began to leave
    // `advance_leaving` need not visit the actors again until the stage differs from `stage`, or this time has come.
    instant next_deadline{};
    handoff_policy::stage stage{handoff_policy::stage::stays};
  };

  [[nodiscard]] bool is_too_late_to_start(const actor_kernel::envelope& item) const;
  [[nodiscard]] handoff_policy::stage leaving_stage(std::size_t slot) const;
  /// True during the first 80% of the slot's `handover_timeout`. During that time, its actors still serve the asks that
  /// their coroutines may be waiting for.
  [[nodiscard]] bool has_time(std::size_t slot) const;
  void advance_leaving(std::size_t slot);

  const region_setup& setup_;
  const actor_factory factory_;
  const actor_ref<actor_ended> region_;
  const std::shared_ptr<actor_kernel::handler_history> history_{std::make_shared<actor_kernel::handler_history>()};
  std::shared_ptr<const actor_kernel::lease> lease_;
  std::vector<std::map<std::string_view, entry>> by_slot_;  // the keys point into the actors' paths
  slot_set all_leaving_;                                    // slots in which every actor is leaving
  std::vector<slot_handoff> handoffs_;                      // for each slot
  bool has_successor_{false};
  std::size_t size_{0};
  std::uint64_t lost_coroutines_{0};
  std::uint64_t handoff_checks_{0};
};

}  // namespace muster::placement
