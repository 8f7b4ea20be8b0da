#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "muster/grid/daemon/settings/registry_settings.hpp"
#include "muster/grid/deployment/grid_state.hpp"
#include "muster/grid/locator/view.hpp"
#include "muster/grid/registry/state/replica_report.hpp"
#include "muster/grid/replication/protocol/messages.hpp"
#include "muster/grid/services/cluster_state.hpp"
#include "muster/grid/services/problems/problem.hpp"
#include "muster/grid/services/snapshot.hpp"

namespace muster::grid::registry {

/// Facts about the origin of a replica's database, such as a restore or a forced promotion.
struct database_origin {
  /// The number of the last term that began with a forced promotion or on a copy of the database. Such a term may lack
  /// acknowledged changes.
  std::uint64_t last_forced_term{0};
  bool is_lost{false};  ///< a corrupt database was lost, and no other has been copied yet
  /// True if this master started on a restored or copied database. After a restart, it stays true only until the
  /// database changes.
  bool is_just_restored{false};
  /// The database was restored, and its replica has since neither become the master nor caught up with one.
  bool awaits_role{false};
  bool awaits_bootstrap{false};  ///< this replica is empty, and waits for the grid to be bootstrapped
  /// True if nothing has confirmed this replica's data since the process started: it has neither begun a term nor
  /// served together with another replica. With an arbiter, every master begins a term, which clears this flag.
  bool is_unconfirmed{false};
};

/// The replicas that serve clients now. This replica is listed even if it does not serve yet. The master comes first if
/// there is one.
struct replica_list {
  std::vector<replica_report> replicas;

  [[nodiscard]] const replica_report* find(std::string_view name) const noexcept {
    for (const auto& replica : replicas) {
      if (replica.published.name == name) return &replica;
    }
    return nullptr;
  }
  /// The names of the slaves that fewer replicas can call than can call the best slave.
  [[nodiscard]] std::set<std::string> last_choices() const;
};

/// The state of this replica at one instant, for the threads that read it. It is immutable: each commit and each change
/// of the role or of the replicas makes a new one. A reader keeps its `shared_ptr` to the state while it reads.
struct published_state {
  locator::view view;
  /// `view`, plus the servers that nodes still run although the database lacks their deployment. Null if there are no
  /// such servers.
  std::shared_ptr<const locator::view> view_with_kept;
  deployment::grid_state nodes;
  std::shared_ptr<const replica_report> own_report;  ///< never null
  std::shared_ptr<const replica_list> replicas;      ///< never null
  /// This replica and the other replicas that it remembers. Never null while `accepts_changes` is true.
  std::shared_ptr<const std::vector<node::protocol::member>> members;
  replication::role role{replication::role::slave};
  /// True once this replica has a copy of the data and has finished starting up. Until then it must not answer locate
  /// requests: its checks at start-up may still end the process, and `--initdb-from-replica` may still replace the
  /// data.
  bool is_serving{false};
  /// This replica is a master and accepts changes.
  bool accepts_changes{false};
  /// True if the arbiter's record shows a live master that this replica cannot reach.
  bool is_partitioned{false};
  /// True if this replica is stale: it knows that it may be missing changes.
  bool is_stale{false};
  /// The client endpoints of a more up-to-date replica, which clients should use while this one is stale. Null if none
  /// is known.
  catalog::encoded_proxy better_replica;
  /// On a slave, the name of the master that it follows. On a master, its own name, but only while it accepts changes
  /// or is read-only. Otherwise empty.
  std::string master_name;
  /// Equal to `master_name` if that is set. Otherwise the last known master. That name is not stored, so after a
  /// restart it is a guess based on the known replicas. Error messages name it, so that a caller knows where to send
  /// changes. Empty on a replica that has never known a master.
  std::string last_master_name;
  replication::phase phase{replication::phase::asking};
  lineage::term term;
  lineage::serial serial;
  database_origin origin;
  /// A message for the operator: what is wrong and what to do. Empty while all is well.
  std::string status_message;
  services::problems::problem_map problems;
  services::view services;
  /// Whether the list of services is complete enough to answer lookups. It is false for the first seconds, while nodes
  /// are still connecting, because an incomplete answer would make a load balancer drop healthy servers.
  bool knows_services{false};
  std::shared_ptr<const services::cluster_state> cluster;  ///< null unless this replica has joined an actor cluster
  bool is_stalled{false};                                  ///< the strand hangs, for example in a disk write
  bool requires_token{false};                              ///< a server agent of the grid requires tokens
  bool is_migrating{false};                                ///< a migration from IceGrid is in progress

  /// Whether this replica is stalled, and another master has taken over.
  [[nodiscard]] bool is_stuck() const noexcept {
    return is_stalled && role == replication::role::slave && phase == replication::phase::stepped_down;
  }

  /// Whether this master has restarted, and has not heard from its slaves since. One of them may have been promoted
  /// meanwhile.
  [[nodiscard]] bool may_have_been_replaced() const noexcept {
    return accepts_changes && origin.is_unconfirmed && members->size() > 1;
  }

  /// Returns the view from which clients are answered. Unlike `view`, which administrators see, it includes the servers
  /// that nodes still run although the database lacks their deployment.
  [[nodiscard]] const locator::view& client_view() const noexcept { return view_with_kept ? *view_with_kept : view; }

  /// Whether a change can be made here now, or be passed on to a master that can make it.
  [[nodiscard]] bool is_writable() const {
    const auto* master = replicas->find(master_name);
    return (accepts_changes || phase == replication::phase::active) && master != nullptr && !master->refuses_changes &&
           !is_stalled;
  }

  /// Resolves a replica name from a client. The name `Master` is an alias of the current master.
  [[nodiscard]] std::string replica_meant_by(const std::string& name) const {
    return name == daemon::master_replica_name && !master_name.empty() ? master_name : name;
  }

  /// Returns the user who began or resumed the application's rollout, or nothing if the master is not running a rollout
  /// of it.
  [[nodiscard]] std::optional<std::string> user_of_running_rollout(const catalog::application& application) const {
    const auto* master = replicas->find(master_name);
    if (!application.rollout || master == nullptr) return std::nullopt;
    for (const auto& one : master->rollouts) {
      if (one.row_key == application.row_key) return one.user;
    }
    return std::nullopt;
  }
};

/// Returns the latest published state, which is never null. Any thread may call it.
using state_source = std::function<std::shared_ptr<const published_state>()>;

/// The state as Consul's clients see it.
[[nodiscard]] services::snapshot snapshot_of(const published_state& state);

}  // namespace muster::grid::registry
