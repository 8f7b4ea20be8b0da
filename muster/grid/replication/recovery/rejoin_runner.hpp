#pragma once

#include <chrono>
#include <optional>

#include "muster/grid/replication/failover/record_watch.hpp"

namespace muster::grid::replication {

inline constexpr duration rejoin_stage_timeout = std::chrono::seconds{30};

/// Runs `muster replicas rejoin` on the replica that rejoins; the state `copying` transfers the data. The command comes
/// through a master, or directly from the operator.
///
///     [searching] -> awaiting_idle -> copying -> catching_up
///
/// The replica serves its own data until the copy is complete. From `copying` on it is a slave, also after a failure.
class rejoin_runner {
 public:
  rejoin_runner(shared_state& shared, const record_watch& arbiter) noexcept : shared_{shared}, arbiter_{arbiter} {}

  [[nodiscard]] result<void> begin(operation_slot::on_done done, instant now);
  /// Handles a master's order to rejoin, which the master repeats until it has the outcome. `own_master` is the master
  /// that this replica follows.
  void handle_order(peer_id from, const rejoin& order, const std::optional<replica_info>& own_master, instant now);
  void handle_description(peer_id from, const self_description& other);
  void handle_peer_gone(peer_id peer);
  /// Advances the rejoin. Returns a master when the replica must begin to copy from it, which happens only if `is_idle`
  /// is true.
  [[nodiscard]] std::optional<described_peer> advance(bool is_idle, instant now);
  [[nodiscard]] instant next_deadline() const {
    return running() != nullptr ? running()->stage_ends_at : instant_never;
  }

 private:
  using stage = operations::rejoin::stage;

  [[nodiscard]] operations::rejoin* running() const { return shared_.operation.get<operations::rejoin>(); }
  [[nodiscard]] result<void> check_role() const;
  /// Whether the rejoining replica may begin to copy the master's database now; false means that it must wait. An error
  /// ends the rejoin.
  [[nodiscard]] result<bool> may_copy(bool is_idle, instant now) const;
  void await_master(instant now);
  void answer_order(peer_id to, uuid order, const std::optional<result<void>>& outcome) const;

  shared_state& shared_;
  const record_watch& arbiter_;
  uuid last_order_;
  std::optional<result<void>> last_order_outcome_;
  uuid rejected_order_;  ///< the last order to rejoin that was rejected because another operation was running
  result<void> rejection_;
};

}  // namespace muster::grid::replication
