#pragma once

#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/process_run.hpp"

namespace muster::grid_node {

/// Judges a server: it remembers the failures of its processes, and runs the checks that find out whether one hangs.
/// It only gives verdicts, and `server` acts on them. The results of the checks end with the process, so they are in
/// its `process_run`.
class server_health {
 public:
  explicit server_health(server_effects effects) : effects_{std::move(effects)} {}

  /// Reads the check from the desired plan, which may be null. `start` has the ports that the host has chosen for the
  /// last process. Returns true if the check has changed, so that earlier results say nothing.
  bool configure(shared_plan plan, const start_facts& start);
  /// Forgives failures and begins a check, if that is due.
  void advance(process_run& run);
  [[nodiscard]] instant next_deadline(const process_run& run) const noexcept;
  /// Returns true if the process has failed its check, and should be replaced. Ignores other calls.
  [[nodiscard]] bool finish_check(process_run& run, const call_done& done);
  /// How long a process that has failed its check may take to stop.
  [[nodiscard]] duration stop_timeout_of_failed(const process_run& run) const;

  /// Returns true if the end is a failure. Otherwise it may forgive earlier ones.
  [[nodiscard]] bool judge_end(const process_run& run, const process_ended& ended, bool must_stop);
  /// `output_ticket` is that of a `read_error_output`, or 0. `is_disabled` says whether a failure has disabled the
  /// server.
  void record_failure(const process_run& run, std::string cause, std::uint64_t output_ticket, bool is_disabled);
  void take_error_output(const call_done& done);
  void forgive_failures() noexcept;

  /// The last failure as the answer to a proof. Empty while its error output is read, which the answer should follow.
  [[nodiscard]] std::optional<result<void>> failure_verdict() const;
  /// Whether an active process has shown that it serves. Empty while that is open.
  [[nodiscard]] std::optional<result<void>> check_verdict(const process_run& run) const;
  /// A launcher may wait until its daemon serves, and so end after the check has first passed.
  [[nodiscard]] bool may_still_start(const process_run& run) const noexcept {
    return check_ && !is_check_implied_ && (!run.checks.has_passed || run.uptime() < check_->grace);
  }
  /// Fills in the failures, and what the checks of the process have found.
  void describe(const std::optional<process_run>& run, node_protocol::server_status& out) const;

 private:
  /// A program that names no check is held to its port once a copy of its service has listened on this node. Until
  /// then it may be a worker.
  [[nodiscard]] bool has_binding_check() const noexcept {
    return check_ && (!is_check_implied_ || effects_.shared.listeners.contains(service_));
  }
  /// Callers who wait for a woken program that never passes would start it again and again.
  [[nodiscard]] bool has_never_woken(const process_run& run) const noexcept {
    return traits_.wakes_by_name && has_binding_check() && !run.checks.has_passed;
  }
  [[nodiscard]] bool is_warming_up(const process_run& run) const noexcept {
    return !run.checks.has_passed && effects_.now() < *run.activation_time + check_->grace;
  }
  /// The time from a failed check to the next one, for a process that is awaited eagerly.
  [[nodiscard]] std::optional<duration> warm_up_pause(const process_run& run) const noexcept;
  /// Whether the check calls one of the ports that callers find.
  [[nodiscard]] bool checks_listed_port() const;
  void set_service(std::string name);
  void begin_check(process_run& run);
  void note_passed_check(process_run::check_results& checks, const std::string& warning);
  bool judge_check(process_run& run, const call_done& done);

  const server_effects effects_;

  shared_plan plan_;
  node_protocol::chosen_port listed_;  ///< its number may also be a fixed one
  descriptor::program_traits traits_;
  std::string service_;  ///< may be empty
  std::optional<descriptor::health_check> check_;
  bool is_check_implied_{false};

  node_protocol::server_fault fault_{node_protocol::server_fault::none};
  node_protocol::server_failure last_failure_;
  std::uint32_t failure_count_{0};
  duration probation_{};  ///< how long the next process must be active until the failures are forgiven
  std::uint64_t output_ticket_{0};
};

}  // namespace muster::grid_node
