#pragma once

#include <vector>

#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/server/process_run.hpp"

namespace muster::grid::node {

/// Tracks a server's health: it records the failures of the server's processes, and runs the health checks. It only
/// gives verdicts, and `server` acts on them. Check results apply to one process, so they are kept in `process_run`.
class server_health {
 public:
  explicit server_health(server_effects effects) : effects_{std::move(effects)} {}

  /// Reads the health check from the desired plan, which may be null. `start` has the ports that the node has chosen
  /// for the last process. Returns true if the check has changed, which invalidates earlier results.
  bool configure(shared_plan plan, const start_facts& start);
  /// Resets the failure count once the process is stable, and begins a check if one is due.
  void advance(process_run& run);
  [[nodiscard]] instant next_deadline(const process_run& run) const noexcept;
  /// Handles the result of a health check call, and ignores other calls. Returns true if the process has failed its
  /// check and should be restarted.
  [[nodiscard]] bool finish_check(process_run& run, const call_done& done);
  /// How long a process that has failed its check may take to stop.
  [[nodiscard]] duration stop_timeout_of_failed(const process_run& run) const;

  /// Returns true if the process's exit counts as a failure: it crashed, or it exited unexpectedly, either too early or
  /// without status 0. An exit with `must_stop` never counts. A clean exit may reset the failure count.
  [[nodiscard]] bool judge_end(const process_run& run, const process_ended& ended, bool must_stop);
  /// Records an exit that no command or plan has requested, whatever its status. Call it before `record_failure`.
  void note_unwanted_exit();
  /// Whether the server has had so many unwanted exits in the last minute that even a clean one counts as a failure.
  [[nodiscard]] bool exits_too_often() const noexcept;
  /// Records a failure of the process. `output_ticket` identifies the pending `read_error_output` call, or is 0.
  /// `is_disabled` says whether a failure has disabled the server.
  void record_failure(const process_run& run, std::string cause, std::uint64_t output_ticket, bool is_disabled);
  void take_error_output(const call_done& done);
  /// Forgets the failures and the unwanted exits, because their cause may have been fixed.
  void forget_failures() noexcept;

  /// The last failure, as the answer to `await_server_ready`. Nullopt while the server's error output is being read, so
  /// that the replica gets the output before the answer, but only until `output_deadline`.
  [[nodiscard]] std::optional<result<void>> failure_verdict() const;
  [[nodiscard]] instant output_deadline() const noexcept { return output_ticket_ != 0 ? output_due_at_ : instant{}; }
  /// Whether an active process passes its check. Nullopt while that is undecided.
  [[nodiscard]] std::optional<result<void>> check_verdict(const process_run& run) const;
  /// Whether the program may still be starting: its configured check has not passed yet, or its grace period is not
  /// over. Passing is not enough, because a launcher may exit only after its daemon has begun to serve.
  [[nodiscard]] bool may_still_start(const process_run& run) const noexcept {
    return check_ && !is_check_implied_ && (!run.checks.has_passed || run.uptime() < check_->grace);
  }
  /// Adds the server's failures and health check results to `out`.
  void describe(const std::optional<process_run>& run, protocol::server_status& out) const;

 private:
  /// Whether a failed health check makes the server unhealthy. A program without a configured check gets an implied
  /// check of its port. That check counts only after a copy of the service has listened on this node, because the
  /// program may be a worker without a port.
  [[nodiscard]] bool has_binding_check() const noexcept {
    return check_ && (!is_check_implied_ || effects_.shared.listeners.contains(service_));
  }
  /// Whether an on-demand program has not passed its check since it started. Its exit then counts as a failed start,
  /// because waiting callers would otherwise start it again and again.
  [[nodiscard]] bool is_unready_on_demand(const process_run& run) const noexcept {
    return traits_.wakes_by_name && has_binding_check() && !run.checks.has_passed;
  }
  [[nodiscard]] bool is_warming_up(const process_run& run) const noexcept {
    return !run.checks.has_passed && effects_.now() < *run.activation_time + check_->grace;
  }
  /// The shortened pause after a failed check while the process is starting. Nullopt if the normal interval applies.
  [[nodiscard]] std::optional<duration> warm_up_pause(const process_run& run) const noexcept;
  /// Whether the check calls one of the ports that service discovery lists.
  [[nodiscard]] bool checks_listed_port() const;
  void reset_failure_count() noexcept;
  /// Whether the node has yet to see the listed port answer at the machine's address.
  [[nodiscard]] bool doubts_listed_port(const process_run& run) const noexcept {
    return listed_.number != 0 && !is_unchecked_ && run.checks.probed_address != effects_.shared.bound_address;
  }
  [[nodiscard]] instant next_check_at(const process_run& run) const noexcept {
    return (check_ || doubts_listed_port(run)) && run.checks.tickets.empty() ? run.checks.due_at : instant_never;
  }
  /// Begins to test the listed port. The caller sends the returned call, and may add a check to it.
  [[nodiscard]] check_port begin_probe(process_run& run) const;
  void note_warning(process_run::check_results& checks, std::string warning);
  void set_service(std::string name);
  void begin_check(process_run& run);
  void note_passed_check(process_run::check_results& checks, const std::string& warning);
  bool judge_check(process_run& run, const call_done& done);

  const server_effects effects_;

  shared_plan plan_;
  protocol::chosen_port listed_;  ///< the ports that service discovery lists, whether chosen or fixed
  catalog::descriptor::program_traits traits_;
  std::string service_;  ///< the name of the server's service; empty if it has none
  std::optional<catalog::descriptor::health_check> check_;
  bool is_check_implied_{false};
  bool is_unchecked_{false};

  protocol::server_fault fault_{protocol::server_fault::none};
  protocol::server_failure last_failure_;
  std::uint32_t failure_count_{0};
  duration probation_{};               ///< how long the next process must be active before the failure count is reset
  std::vector<instant> recent_exits_;  ///< the times of the last few unwanted exits, oldest first
  std::uint64_t output_ticket_{0};
  instant output_due_at_{};
};

}  // namespace muster::grid::node
