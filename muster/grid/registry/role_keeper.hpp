#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "muster/grid/deployment/options.hpp"
#include "muster/grid/registry/publisher.hpp"

namespace muster::registry {

/// Carries out the commands that change the set of replicas or their roles, such as a promotion. On a slave, it also
/// forgets the replicas that the master has forgotten. Any thread may call its public functions, except `turn` and
/// `next_deadline`. Callbacks run on the strand.
class role_keeper {
 public:
  using change_done = replication_driver::change_done;
  using done = std::function<void(const result<void>&)>;

  struct ports {
    executor& strand;
    replication_driver& driver;
    registry::publisher& publisher;
  };

  role_keeper(const ports& dependencies, const deployment::options& nodes)
      : ports_{dependencies},
        arrival_timeout_{nodes.arrival_timeout},
        old_sessions_end_{instant{} + std::min<duration>(nodes.session_timeout, std::chrono::seconds{30})} {}

  /// See `replica::handle_listening`. Call it when the client endpoints are bound, and before their first request.
  void handle_listening();

  /// See `replica::handle_promotion`. Also fails during a rollout, while a replica is too old, and without `force` if a
  /// node has seen changes that this replica lacks.
  void promote(const std::string& name, bool force, change_done answer);
  /// See `replica::handle_bootstrap`.
  void bootstrap(bool force, change_done answer);
  /// See `replica::handle_rejoin`.
  void rejoin(const std::string& name, change_done answer);
  /// See `replica::handle_takeover_pause`.
  void pause_takeover(bool pauses, change_done answer);
  /// On a master, switches over to a slave that automatic failover could choose. Succeeds if there is no such slave.
  void hand_over(int attempts, done answer);
  /// Makes the master and its slaves forget a missing slave. Fails with `not_found`, or with `conflict` while the slave
  /// is connected.
  void retire(const std::string& name, done answer);
  /// How old this replica's copy may be: zero on a master, and `duration::max()` if it has not reached a master yet.
  [[nodiscard]] duration staleness() const;

  /// Call it in each turn of the strand.
  void turn(instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return held_promotion_ ? nodes_arrive_at_ : instant_never; }

 private:
  void promote_here(const std::string& name, bool force, const change_done& answer);
  /// Whether `successor` is this slave, and neither a master nor an arbiter can confirm that its data is complete.
  [[nodiscard]] bool would_replace_master(const std::string& successor) const;
  [[nodiscard]] result<void> check_against_nodes() const;
  [[nodiscard]] result<void> check_against_old_nodes() const;
  /// Tells the core if a node has seen a later term than this master's.
  void listen_to_nodes(instant now);
  void forget_with_master(instant now);
  /// Delays `answer` until the end of the turn has published the new roles, so that the caller sees them.
  [[nodiscard]] change_done after_turn(change_done answer) const;

  const ports ports_;
  const duration arrival_timeout_;
  /// Until this time, a node may think that its session from before a power cut is open. The clock starts at the boot.
  const instant old_sessions_end_;
  decltype(deployment::grid_state::missing_changes) heard_from_nodes_;
  instant nodes_arrive_at_{instant_never};
  std::function<void()> held_promotion_;
  /// The last contact with a master, which may have been this replica.
  std::atomic<instant> last_contact_{instant::min()};
  /// The slaves in the latest announcement of the master of `listing_term_`.
  std::set<std::string> listed_slaves_;
  replication::term listing_term_;
  std::shared_ptr<const replica_list> last_replicas_;
};

}  // namespace muster::registry
