#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/rollout/blocker.hpp"
#include "muster/grid/rollout/effect.hpp"
#include "muster/grid/rollout/plan.hpp"

namespace muster::grid::rollout {

/// The state machine of one rollout of any kind. It does no I/O, and waits for one thing at a time: the outcome of its
/// last effect, or a condition of the grid. A *step* replaces one server. In the diagram, `advance` is the function
/// that chooses the next phase, and a phase in parentheses may be skipped.
///
///     Start
///       begin  -> between_steps -> advance
///       resume -> pinging -> awaiting_nodes -> awaiting_safety -> reviewing, and then
///         no step is open:             advance
///         an update's step is open:    (proving), and on as in a step
///         a restart's step is open:    awaiting_turn_to_repeat -> (restarting) -> proving, and on as in a step
///                                      awaiting_turn_to_repeat -> advance, if the restart would cause an outage
///
///     A step, which returns to `advance` early if it fails, is skipped or blocked, or the rollout turns back
///       advance -> awaiting_turn -> checking -> (withdrawing) -> switching
///               -> (restarting) -> (proving) -> (observing) -> advance
///
///     Detours
///       checking   -> awaiting_disk_report -> advance     the check failed, perhaps because of the node's disk
///       restarting -> reading_output -> advance           the restart failed
///       restarting -> resume                              the node is being reloaded
///       advance    -> reading_output -> advance           a server failed after its step
///       advance    -> proving -> (observing) -> advance   a server that was disabled during its step is enabled again
///       advance    -> between_steps -> advance            stores progress, or reinstates withdrawn servers
///       advance    -> awaiting_spare -> advance           going on would stop a service's last instance
///       advance    -> resume                              a needed node went down after its server's step
///
///     Ends
///       advance   -> withdrawing_removed -> committing -> ended     an update is complete
///                    withdrawing_removed -> advance                 the removed servers may no longer stop
///       advance   -> storing_failures -> dropping -> ended          an update is rolled back
///       advance   -> ending_restart -> ended                        a restart is complete, or has failed
///       interrupt -> (interrupting) -> ended                        an update needs an operator
///       interrupt -> ending_restart -> ended                        a restart cannot continue
///       abandon   -> ended                                          from any phase; stores nothing
///
/// The state machine calls `interrupt` when `awaiting_safety` or `awaiting_spare` gives up, when a rollback cannot
/// continue, or when a change is rejected because of its content.
///
/// `switching` stores the step before the server stops. So a replaced master stops no server, and its successor needs
/// only the record: it waits for the nodes, and repeats the open step. At the first failure a restart ends, and an
/// update takes the same steps backwards.
///
/// Before and during each withdrawal, the state machine checks that the service keeps another instance. If it would
/// not, the state machine puts the server back, and takes another server's step first or waits in `awaiting_spare`.
class state_machine {
 public:
  /// `grid` must outlive this object.
  state_machine(record progress, scope changes, const grid_view& grid);

  /// Starts the state machine. Call exactly one of these, once: `begin` for a new record from `plan`, or `resume` for a
  /// stored record.
  void begin();
  void resume();

  /// Records that an operator has asked to complete or undo the rollout, and is waiting for the result.
  void handle_request(goal wanted, const std::string& user);
  /// Handles the outcome of an effect. Ignores it if a later effect has superseded that effect.
  void handle_outcome(std::uint64_t ticket, const result<void>& outcome);
  /// Interrupts or abandons the rollout after a database write has failed, or has an unknown outcome. `stored` is the
  /// update's record as it is in the database, or null.
  void handle_refusal(std::uint64_t ticket, const error& cause, const record* stored);
  /// Ends the rollout on this replica immediately, without writing to the database.
  void abandon(const error& cause);

  /// Returns the next action for the driver, if any. Call it after each input, after each change of the grid, and at
  /// `next_deadline`.
  [[nodiscard]] std::optional<effect> poll_effect(instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return deadline_.value_or(instant_never); }
  [[nodiscard]] bool is_superseded(const effect& earlier) const noexcept { return earlier.ticket != ticket_; }
  /// The rollout's result. Nullopt until the state machine has finished.
  [[nodiscard]] const std::optional<ending>& outcome() const noexcept { return outcome_; }

  [[nodiscard]] const record& progress() const noexcept { return record_; }
  [[nodiscard]] direction current_direction() const noexcept { return direction_; }
  /// Whether the rollout is storing its last change or has ended, so that it can no longer be undone.
  [[nodiscard]] bool is_ending() const noexcept;
  /// Whether a server of the application is withdrawn or down because of this rollout.
  [[nodiscard]] bool is_replacing_in(const std::string& application) const;
  /// The servers that this rollout is stopping or may soon stop. Other operations must not count them as available.
  [[nodiscard]] disruption pending_disruption() const;
  /// The server that the current step is replacing, if that server will start on `node`.
  [[nodiscard]] std::optional<std::string> server_bound_for(const std::string& node) const;
  /// What the rollout is waiting for, and what an operator can do. Empty unless it waits for a node or an instance.
  [[nodiscard]] const std::string& wait_reason() const noexcept { return wait_reason_; }

 private:
  enum class phase : std::uint8_t {
    // These phases wait for a condition of the grid.
    awaiting_nodes,
    awaiting_safety,
    awaiting_turn_to_repeat,
    awaiting_turn,
    awaiting_spare,
    awaiting_disk_report,
    // The remaining phases wait for the outcome of an effect. The two `withdrawing` phases also end early if the
    // rollout cannot go forward.
    between_steps,
    pinging,
    reviewing,
    checking,
    withdrawing,
    switching,
    restarting,
    awaiting_ready,
    observing,
    reading_output,
    withdrawing_removed,
    storing_failures,
    committing,
    dropping,
    ending_restart,
    interrupting,
    ended,
  };
  struct step_failure {
    std::size_t index;
    std::string message;
  };

  void request(phase next, effect wanted);
  void await(phase next);
  [[nodiscard]] bool is_wait_over(instant now);
  /// Ends the current phase with `outcome`, and enters the next one.
  void conclude_phase(const result<void>& outcome);
  void note_wait_reason(const std::optional<blocker>& found);
  void check_invariants() const;

  /// Whether the step's server is being checked, replaced or observed.
  [[nodiscard]] bool is_step_running() const noexcept;
  /// Whether a server is being replaced, and the count of replaced servers (`record_.switched`) is already updated for
  /// it.
  [[nodiscard]] bool has_step_switched() const noexcept;
  /// Whether the current server is out of load balancing, or is being replaced and is not healthy yet.
  [[nodiscard]] bool is_server_out_of_service() const noexcept;

  void decide_to_resume();
  void repeat_open_step();
  /// Begins the next step, or finishes the rollout if none is left.
  void advance();
  void begin_next_step();
  void open_step(std::size_t index, direction way);
  void check_server();
  void conclude_check(const result<void>& checked);
  void switch_server();
  void await_server_ready();
  void conclude_step(const result<void>& verdict);
  void complete_update();
  void end_restart();
  void end_undone_update();
  void interrupt(const error& cause);
  void end(ending answers);

  void turn_back(const std::string& reason);
  void note_failure(std::size_t index, const std::string& message);
  /// Finds a server that was healthy after this rollout replaced it, but has since crashed or is failing its check.
  [[nodiscard]] std::optional<step_failure> find_late_failure() const;
  /// Postpones the test of a step's updated server if it is disabled or its node is drained, because it cannot run
  /// then. The record notes this, so a new master knows it too.
  void postpone_test_if_disabled(std::size_t index);
  /// Finds the step of a server whose test was postponed, and that can run now.
  [[nodiscard]] std::optional<std::size_t> find_due_test() const;
  [[nodiscard]] bool has_next_step() const noexcept;
  [[nodiscard]] std::size_t next_step() const noexcept;
  /// The service outage, if any, that blocks the next step. If no step is left, checks the final commit instead.
  [[nodiscard]] std::optional<blocker> find_next_blocker() const;
  /// The first of the remaining steps that no service outage blocks; see `find_step_blocker`.
  [[nodiscard]] std::optional<std::size_t> find_possible_step() const;
  [[nodiscard]] bool must_wait_for_spare() const;
  /// Whether an already replaced server has failed or needs its postponed test, or a node that must keep a service
  /// available has gone down.
  [[nodiscard]] bool has_setback() const;
  /// Whether the servers taken out of load balancing may stop: no rollback has begun meanwhile, no needed server or
  /// node has failed, and no service outage blocks the next step or the commit.
  [[nodiscard]] bool may_stop_withdrawn() const;
  /// Whether a rollback has begun while a forward step was in progress.
  [[nodiscard]] bool has_turned() const noexcept { return step_.way != direction_; }
  [[nodiscard]] bool is_updating() const { return direction_ == direction::forward && !record_.is_restart(); }
  [[nodiscard]] bool must_await_ready() const {
    return record_.is_restart() || grid_.should_run(record_.steps[step_.index]);
  }
  [[nodiscard]] bool is_doubtful() const { return !has_operator_ && grid_.may_lack_steps(record_); }

  record record_;
  const scope changes_;
  const grid_view& grid_;

  direction direction_;
  phase phase_{phase::between_steps};
  struct {
    std::size_t index{0};
    direction way{};
    std::string server{};
    std::string application{};
  } step_;
  std::uint64_t ticket_{0};
  std::optional<effect> effect_;
  std::optional<instant> deadline_;
  std::optional<ending> outcome_;

  bool has_operator_{false};
  std::size_t stored_step_count_{0};
  direction last_stored_direction_{direction_};
  std::vector<std::string> withdrawn_;  ///< servers that may be out of load balancing, and have not been stopped
  std::map<std::string, std::string> found_ready_;  ///< each server's `last_failure_id` when its step succeeded
  error cause_{};  ///< the error to report after the phase `awaiting_disk_report` or `interrupting`
  std::string failure_on_way_back_;
  std::string wait_reason_;
};

}  // namespace muster::grid::rollout
