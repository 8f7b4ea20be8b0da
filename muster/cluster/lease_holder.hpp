#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "muster/actor/kernel/lease.hpp"
#include "muster/cluster/members.hpp"

/// A *lease holder* is a system actor that runs work which only one node may run at a time, such as a singleton. Each
/// node that uses the lease holder runs its own instance, at the same path. This file has the messages that a node
/// sends to its lease holders after `node::add_lease_holder`.
namespace muster::cluster {

/// The node's current state. It is sent when the lease holder is added, and after each change.
struct lease_update {
  static constexpr bool skips_dead_letter = true;

  std::shared_ptr<const member_snapshot> members;
  /// The unreachable members whose work this node may take over. With the option `keep_majority`, they are known to
  /// have stopped that work.
  std::set<actor_node> silenced;
  /// The node's time-limited permission to run the lease holders' work; null while it has none. If the node loses the
  /// permission and regains it, the lease is a new object. This tells the lease holder that another node may have run
  /// the work meanwhile.
  std::shared_ptr<const actor_kernel::lease> lease;
  /// Set while the node wants to leave. It leaves only after all lease holders have released their copies of this
  /// pointer.
  std::shared_ptr<void> leave_guard;
  /// With `keep_majority`, the number of seed nodes; otherwise 0. The node gets a lease only if more than
  /// `seed_count / 2` members vote for it. The node votes for itself; the others vote by answering its pings. A
  /// voter need not be a seed node.
  std::size_t seed_count{0};
  /// With `keep_majority`, a member that is partitioned from the majority stops its lease holders' work within this
  /// time.
  duration majority_delay{0};
  std::size_t message_bytes_max{0};  ///< the limit for a message to another node

  std::set<actor_node> dead{};  ///< the unreachable members at whose addresses no process listens
  bool holds_readiness{false};  ///< the program is still starting, so a signal may kill it without a graceful stop
  /// The former members that have left, or whose exit has been proven, since the previous update.
  std::set<actor_node> exited{};
  /// How long a host may rely on another host's vote. 0 if `keep_majority` or an arbiter decides instead of the hosts.
  duration host_lease_time{0};

  // The remaining fields are empty without an arbiter.
  /// The nodes that may be running the work, even if they are in `silenced` or are not members.
  std::set<actor_node> possible_owners{};
  /// Requests a lease from the arbiter. If this function is set, the lease holder gets no lease until it has called it.
  /// This keeps a node that is not ready to run any work from winning the arbitration in a partition.
  std::function<void()> request_lease{};
  std::string arbiter_blocker{};  ///< why the arbiter gives no lease, if `lease` is null for that reason
};

/// Reports that a lease holder's message was not delivered, because `node` has no actor at the lease holder's path.
/// Messages between lease holders never become dead letters.
struct lease_holder_absent {
  static constexpr bool skips_dead_letter = true;

  actor_node node;
};

/// Tells a lease holder that a one-way message to one of its singletons or entities on another node has become a dead
/// letter on this node. `key` identifies the recipient.
struct lease_holder_lost_tell {
  static constexpr bool skips_dead_letter = true;

  std::string key;
};

/// A lease holder's metrics, for `node::metrics`. A *slot* is the unit in which work moves between nodes.
struct lease_holder_metrics {
  std::string_view kind{};  ///< must point to a string literal
  std::string name{};       ///< if empty, the lease holder is omitted from the metrics
  std::size_t actors{0};
  std::size_t waiting_messages{0};
  std::uint64_t slots_gained{0};
  std::uint64_t slots_lost{0};
  std::uint64_t destroyed_coroutines{0};
};

}  // namespace muster::cluster
