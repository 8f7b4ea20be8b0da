#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/base/arbiter.hpp"
#include "muster/base/event.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/cluster/lease/lease_record.hpp"

namespace muster::cluster {

/// Maintains this node's entry in the `lease_record`, the arbiter's list of hosts. That entry gives the node its
/// *lease*, a time-limited permission to run singletons and entities. This class does no I/O, and only
/// `lease_controller` uses it. docs/internals/protocols/placement.md has the rules.
///
/// Invariant: while a node has a lease, either the lease record lists that node, or the lease record gives no leases at
/// all. So if two nodes have a lease, the one that entered the lease record later knows of the other, even if they are
/// in different clusters.
class arbitration {
 public:
  /// How long a leaving node waits for the arbiter to remove the node's entry. The first limit applies to each answer,
  /// and the second to the whole removal.
  static constexpr duration release_timeout = std::chrono::seconds{2};
  static constexpr duration release_time_max = std::chrono::seconds{4};

  arbitration(duration lease, prng& random) noexcept : lease_{lease}, random_{random} {}

  /// Sets this node's identity and whether it wants a lease. A change of either ends the current lease.
  void handle_self(const actor_node& self, bool wants_lease, instant now);
  void handle_reachable(std::set<actor_node> members);
  /// Starts removing this node's entry immediately. Call it when the node has permanently stopped its singletons and
  /// entities. The node must not ask for a lease afterwards.
  void handle_leave(instant now);
  /// Handles the arbiter's answer to the last call. The caller must apply the new `expiry` to its lease before the next
  /// `poll_effects`.
  void handle_answer(const result<arbiter::record>& answer, instant now);
  /// Schedules the next call to the arbiter as early as possible, and returns that call's number.
  std::uint64_t refresh() noexcept;

  struct effects {
    std::optional<arbiter::request> call;  ///< at most one call to the arbiter is outstanding at a time
    std::vector<event> log;
  };
  [[nodiscard]] effects poll_effects(instant now);
  /// When the caller must next call `poll_effects`, and then check `expiry` and `is_releasing` again.
  [[nodiscard]] instant next_deadline(instant now) const noexcept;

  [[nodiscard]] instant expiry() const noexcept { return expiry_; }
  /// The sequence number of the last call to the arbiter that returned a valid lease record.
  [[nodiscard]] std::uint64_t answered_call() const noexcept { return answered_call_; }
  /// The other nodes that may be running singletons or entities. This node needs their consent before it takes over any
  /// work, even if it cannot reach them.
  [[nodiscard]] std::set<actor_node> possible_owners() const;
  /// True after `handle_leave`, until this node's entry is gone from the lease record or the time for its removal is
  /// up.
  [[nodiscard]] bool is_releasing(instant now) const noexcept { return may_be_listed_ && now < release_by_; }
  /// Explains why this node has no lease. Returns an empty string if the node does not want a lease.
  [[nodiscard]] std::string blocker() const;

 private:
  /// The time between two reads of the lease record. It is also the safety margin for clock drift.
  [[nodiscard]] duration interval() const noexcept { return lease_ / 10; }
  /// Whether this node has a reason to call the arbiter, and no call is outstanding. Even a node that wants no lease
  /// reads the lease record once, because a node is not ready until its arbiter settings are known to work.
  [[nodiscard]] bool can_call() const noexcept {
    return !sent_at_ && (wants_lease_ || may_be_listed_ || answered_call_ == 0);
  }
  /// True if the entry is a candidate for eviction: its node is unreachable, and the entry is not already evicted or
  /// scheduled for removal.
  [[nodiscard]] bool is_out_of_reach(const lease_record::entry& entry) const;
  void give_up_entry(instant removable_at);
  void set_failure(std::string message);
  void update_lease(instant sent_at, instant now);
  void update_timers(instant now);

  /// Returns the lease record to write, if any.
  [[nodiscard]] std::optional<lease_record> decide(instant now);
  void evict_unreachable(lease_record& next, instant now) const;
  void try_enter(lease_record& next, lease_record_stamp stamp, instant now);

  const duration lease_;
  prng& random_;
  actor_node self_;
  bool wants_lease_{false};
  std::set<actor_node> reachable_;
  // Members that have recently become unreachable or left. They may have taken over singletons or entities since this
  // node last read the lease record, so they count as `possible_owners`. Each maps to the number of the first call to
  // the arbiter whose answer will show whether the lease record lists that member.
  std::map<actor_node, std::uint64_t> lately_reached_;

  // Identifies this node's current entry in the lease record. Only that entry gives a lease, even if the lease record
  // still has older entries of this node.
  std::optional<lease_record_stamp> own_entry_;
  bool may_be_listed_{false};
  instant expiry_{instant::min()};
  instant release_by_{instant::min()};
  instant left_at_{};

  arbiter::record record_;
  lease_record lease_record_;  // parsed from `record_`
  // When this node first saw the current `record_`. While an unlisted node waits for the listed nodes to prove that
  // they are alive (`lease_record::has_roll_call`), a failed call to the arbiter resets this time.
  std::optional<instant> unchanged_since_;
  std::map<lease_record_stamp, instant> removable_at_;
  std::map<lease_record_stamp, instant> out_of_reach_since_;

  std::uint64_t call_count_{0};
  std::uint64_t answered_call_{0};
  std::optional<instant> sent_at_;  // when the outstanding call was sent
  instant next_call_at_{instant::min()};
  std::optional<arbiter::record> next_write_;
  std::string failure_;
  std::vector<event> log_;
};

}  // namespace muster::cluster
