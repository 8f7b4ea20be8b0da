#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "muster/grid/deployment/options.hpp"
#include "muster/grid/registry/replica/publisher.hpp"
#include "muster/grid/registry/state/audit_trail.hpp"

namespace muster::grid::registry {

/// Carries out the commands that change the set of replicas or their roles, such as a promotion. On a slave, it also
/// forgets the replicas that the master has forgotten. Any thread may call its public functions, except `turn` and
/// `next_deadline`. Callbacks run on the strand.
class role_commands {
 public:
  using change_done = replication_driver::change_done;
  using done = std::function<void(const result<void>&)>;

  struct ports {
    executor& strand;
    replication_driver& driver;
    registry::publisher& publisher;
    transport& peers;
    audit_trail& audit;
    std::function<void()> end_process;
  };

  role_commands(const ports& dependencies, const deployment::options& nodes)
      : ports_{dependencies},
        arrival_timeout_{nodes.arrival_timeout},
        old_sessions_end_{instant{} + std::min<duration>(nodes.session_timeout, std::chrono::seconds{30})} {}

  /// Makes a master search for other masters again, because two that start together can miss each other while their
  /// client endpoints are closed. Call it when those endpoints are bound, and before their first request.
  void handle_listening();

  /// Makes the replica `name` the master; see `operator_commands::promote`. In addition, it fails:
  /// - without `force`, if this slave promotes itself without a master, the arbiter does not list it as in sync, and a
  ///   node has seen changes that it lacks;
  /// - without `force`, if the master works and `name` has a failing disk or an invalid certificate, or is unreachable.
  void promote(const std::string& name, bool force, change_done answer);
  /// Makes this empty replica the master of a new grid. `operator_commands::bootstrap` lists the errors.
  void bootstrap(bool force, change_done answer);
  /// Makes the replica `name` back up its data and replace it with a copy of the master's.
  void rejoin(const std::string& name, change_done answer);
  /// Pauses or resumes automatic failover. Answers once the arbiter has recorded that.
  void pause_takeover(bool pauses, change_done answer);
  /// On a master, switches over to a slave that automatic failover could choose. Succeeds if there is no such slave.
  void hand_over(int attempts, done answer);
  /// Makes the master and its slaves forget a missing slave. Fails with `not_found`, or with `conflict` while the slave
  /// is connected.
  void retire(const std::string& name, done answer);
  /// Shuts down the named replica. Fails with `not_found` unless it is this replica or an active slave.
  void shut_down(const requester& caller, const std::string& name, done answer);
  /// Shuts this process down if `from` is this replica's master.
  void handle_shut_down(replication::peer_id from);
  /// Returns how stale this replica's data may be: the time since its last contact with a master. That is zero on a
  /// master, and `duration::max()` if there has been no contact yet.
  [[nodiscard]] duration staleness() const;

  /// Records contacts with the master, resumes a delayed promotion, and handles the reports of the master and the
  /// nodes. Call it in each turn of the strand.
  void turn(instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return held_promotion_ ? nodes_arrive_at_ : instant_never; }

 private:
  [[nodiscard]] std::string own_name() const { return ports_.publisher.current()->own_report->published.name; }
  void promote_here(const std::string& name, bool force, const change_done& answer);
  void post_command(replication::operator_command command, change_done answer);
  /// Whether `successor` is this slave, and neither a master nor an arbiter can confirm that its data is complete.
  [[nodiscard]] bool would_replace_master(const std::string& successor) const;
  [[nodiscard]] result<void> check_against_nodes() const;
  /// Notifies the replication core if the nodes' reports show that this master lacks the grid's data.
  void listen_to_nodes(instant now);
  /// Whether this master is unchanged, and no slave or node follows it.
  [[nodiscard]] bool is_empty_and_alone(const published_state& state) const;
  void forget_with_master(instant now);
  /// Wraps `answer` so that it runs after the current turn. The new roles are published by then, so the caller sees
  /// them.
  [[nodiscard]] change_done after_turn(change_done answer) const;

  const ports ports_;
  const duration arrival_timeout_;
  /// The time by which all nodes have noticed a power loss and reboot of this machine, because their old sessions have
  /// timed out. Before then, a node may not have tried to reconnect. The value is capped at 30 s after the boot, when
  /// the monotonic clock starts.
  const instant old_sessions_end_;
  decltype(deployment::grid_state::missing_changes) heard_from_nodes_;
  std::string dissenting_node_;  ///< a node that refuses to follow this empty master
  instant nodes_arrive_at_{instant_never};
  std::function<void()> held_promotion_;
  /// When this replica last heard from a master, or was the master itself.
  std::atomic<instant> last_contact_{instant::min()};
  /// The slaves that the master listed in its latest announcement, which was made in `listing_term_`.
  std::set<std::string> listed_slaves_;
  lineage::term listing_term_;
  std::shared_ptr<const replica_list> last_replicas_;
};

}  // namespace muster::grid::registry
