#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <string>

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

  /// Nodes need `arrival_timeout` to connect to a replica that has begun to serve.
  role_keeper(const ports& dependencies, duration arrival_timeout)
      : ports_{dependencies}, arrival_timeout_{arrival_timeout} {}

  /// See `replica::handle_promotion`. Also fails during a rollout, while a replica is too old, and without `force` if a
  /// node has seen changes that this replica lacks.
  void promote(const std::string& name, bool force, change_done answer);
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
  void forget_with_master(instant now);
  /// The end of the turn publishes the new roles, which the caller must then see.
  [[nodiscard]] change_done after_turn(change_done answer) const;

  const ports ports_;
  const duration arrival_timeout_;
  instant nodes_arrive_at_{instant_never};
  std::function<void()> held_promotion_;
  std::atomic<instant> last_contact_{instant::min()};  ///< with a master, which may have been this replica
  /// The slaves that the master of `listing_term_` has last said that it remembers.
  std::set<std::string> listed_slaves_;
  replication::term listing_term_;
  std::shared_ptr<const replica_list> last_replicas_;
};

}  // namespace muster::registry
