#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "muster/grid/deployment/options.hpp"
#include "muster/grid/registry/publisher.hpp"

namespace muster::registry {

/// Carries out the commands that change which replicas there are and which one is the master, and follows the master in
/// that. Any thread may call its public functions, except `turn` and `next_deadline`. Callbacks run on the strand.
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
  /// A master hands over to a slave that would take over anyway. Succeeds if there is none.
  void hand_over(int attempts, done answer);
  /// Makes the master and its slaves stop missing a slave. Fails with `not_found`, or with `conflict` while the slave
  /// is connected.
  void retire(const std::string& name, done answer);
  /// How old this replica's copy may be: zero on a master, and `duration::max()` if it has not reached one yet.
  [[nodiscard]] duration staleness() const;

  /// Call it in each turn of the strand.
  void turn(instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return held_promotion_ ? nodes_arrive_at_ : instant_never; }

 private:
  void promote_here(const std::string& name, bool force, const change_done& answer);
  /// Whether only its own checks would stand between this slave and the master's role.
  [[nodiscard]] bool would_replace_master(const std::string& successor) const;
  [[nodiscard]] result<void> check_against_nodes() const;
  [[nodiscard]] result<void> check_against_old_nodes() const;
  /// Tells the core if a node has seen a later term than this master's.
  void listen_to_nodes(instant now);
  void forget_with_master(instant now);
  /// The end of the turn publishes the new roles, which the caller must then see.
  [[nodiscard]] change_done after_turn(change_done answer) const;

  const ports ports_;
  const duration arrival_timeout_;
  /// The clock begins at the boot. Until then a node may take its session from before a power cut for open.
  const instant old_sessions_end_;
  decltype(deployment::grid_state::missing_changes) heard_from_nodes_;
  instant nodes_arrive_at_{instant_never};
  std::function<void()> held_promotion_;
  std::atomic<instant> last_contact_{instant::min()};  ///< with a master, which may have been this replica
  /// The slaves that the master of `listing_term_` has last said that it remembers.
  std::set<std::string> listed_slaves_;
  replication::term listing_term_;
  std::shared_ptr<const replica_list> last_replicas_;
};

}  // namespace muster::registry
