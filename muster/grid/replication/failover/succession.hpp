#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include "muster/grid/replication/failover/arbitration.hpp"
#include "muster/grid/replication/master/leader.hpp"
#include "muster/grid/replication/slave/follower.hpp"
#include "muster/grid/replication/startup/starter.hpp"

namespace muster::replication {

/// Changes the role of a running replica (docs/internals/protocols/replication.md). One change runs at a time.
///
/// A master stores its resignation before it tells its successor, and only an arbiter gives it the role back. So a
/// failed handover can leave the grid without a master, but not with two.
class succession {
 public:
  /// The other parts of the replica.
  struct parts {
    shared_state& shared;
    log_shipper& shipper;
    replication::starter& starter;
    std::optional<replication::leader>& leader;
    std::optional<replication::follower>& follower;
    std::optional<replication::arbitration>& arbitration;
  };

  explicit succession(parts own) noexcept : own_{own} {}

  /// See `replica::handle_promotion`.
  void handle_request(ticket id, const std::string& successor, bool force, instant now);
  /// This slave's master has handed over to it.
  void handle_appointment(instant now);
  /// `cancels_copy`: a forced promotion has ended a rejoin, so the replica is about to be an ordinary slave again.
  [[nodiscard]] result<void> check_request(const std::string& successor, bool cancels_copy) const;
  void handle_committed(const result<void>& outcome, instant now);
  /// Call it after each input.
  void proceed(bool is_busy, instant now);
  /// Ends a request whose time is up.
  void expire(instant now);
  /// Ends the request in progress, because something else has changed the role or stopped the replica.
  void interrupt();
  /// Fails with `conflict` during a change of roles.
  [[nodiscard]] result<void> check_idle() const;

  [[nodiscard]] instant next_deadline() const noexcept { return deadline_; }
  /// A master that hands over, or may have been replaced, takes no new changes.
  [[nodiscard]] std::optional<error> reason_to_refuse_changes() const;

 private:
  enum class stage : std::uint8_t {
    idle,
    asking_arbiter,
    // A master that hands over:
    draining,
    resigning,
    awaiting_successor,
    // A slave that becomes master:
    awaiting_follower,
    awaiting_store,
    starting,
  };

  void begin_promotion(mandate source, instant now);
  /// A master that cannot store changes begins to hand over, if a slave in sync may have room.
  void leave_full_disk(instant now);
  [[nodiscard]] std::optional<std::string> slave_with_room() const;
  void begin_draining(instant now);
  void ask_arbiter(arbitration::order order, instant now);
  void follow_arbiter(instant now);
  /// Leads a master that has stepped down back into the grid.
  void leave_stepped_down(instant now);
  void await_arbiter(instant now);
  /// The leader must have stopped. For `restraint`, see `arbitration::stand_by`.
  void become_slave(duration restraint, instant now);
  void resign_if_drained(instant now);
  void finish(const result<void>& outcome);

  parts own_;
  shared_state& shared_{own_.shared};
  stage stage_{stage::idle};
  std::optional<ticket> caller_;  ///< none after `handle_appointment`
  std::string successor_;
  mandate mandate_{};
  std::optional<claim> won_;
  instant deadline_{instant_never};
  instant ignores_full_disk_until_{instant::min()};
  bool is_leaving_full_disk_{false};
};

}  // namespace muster::replication
