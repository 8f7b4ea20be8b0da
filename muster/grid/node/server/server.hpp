#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "muster/grid/node/server/foreign_adapters.hpp"
#include "muster/grid/node/server/installer.hpp"
#include "muster/grid/node/server/process_run.hpp"
#include "muster/grid/node/server/readiness_gate.hpp"
#include "muster/grid/node/server/restart_policy.hpp"
#include "muster/grid/node/server/server_health.hpp"
#include "muster/grid/node/server/waiting_callers.hpp"

namespace muster::grid::node {

/// The life cycle of one server. The inputs update the desired state and the actual state. `advance` then takes the
/// next step towards the desired state. One step runs at a time, in this order:
///
///     stop the process -> erase removed data -> map the user -> install -> start, or set changed properties
///
/// So a server never has two processes, and no data is erased while a process uses it. "Map the user" finds the
/// operating system account for the `user` in the server's descriptor. This class decides when each of its parts
/// acts; README.md lists them.
///
/// Any step can hang in a file system. The server is then *stuck*: its callers get an error, and the node no longer
/// waits for it. The step itself stays pending, so that no later step can overtake it.
class server {
 public:
  static constexpr const char* stuck_text =
      "the node is stuck in an operation on the server's files or processes; check the disks and network mounts that "
      "the server uses";

  /// `directory` describes the server's directory as the node found it at startup; a new server has only the id. If an
  /// earlier node process has left the server running, this adopts it, or else stops it.
  server(const found_server& directory, context& shared);

  /// Sets the desired `server_plan`, which describes how to run the server. With a null plan the server stops, and its
  /// data stays. If only properties change and `is_live` is set, the process keeps running and gets the new values.
  /// While the disk is failing, a plan that would restart an active process is deferred (unless the server's allocation
  /// changes), because the new process could not start.
  void assign(shared_plan plan, bool is_live = false);
  /// Records the `hash_of_properties` of the plan as the replica sent it. Call it before `assign`. Returns false if the
  /// hash is unchanged, which means that any changed property comes from the node's own configuration.
  bool note_assigned_properties(std::uint64_t hash) noexcept {
    return std::exchange(assigned_properties_, hash) != hash;
  }
  /// Retries a failed installation or property update, although the plan is unchanged. Unless `is_live` is set, also
  /// restarts a process that was started with other properties.
  void review(bool is_live);
  /// Disables the server immediately. Unlike the `enable_server` command, it does not wait for the write to disk,
  /// during which the server could start.
  void disable_at_once();
  /// Erases the data of an IceBox service. An empty name erases all data of the server.
  void remove_data(std::string service);

  // Call these only for an assigned server. Each caller gets one answer.
  void handle(const protocol::activate_adapter& command, const caller& requester);
  void handle(const protocol::start_server& command, const caller& requester);
  void handle(const protocol::stop_server& command, const caller& requester);
  void handle(const protocol::signal_server& command, const caller& requester);
  void handle(const protocol::inspect& command, const caller& requester);
  void handle(const protocol::enable_server& command, const caller& requester);
  void handle(const protocol::register_adapter& command, const caller& requester);
  void handle(const protocol::register_process& command, const caller& requester);
  void handle(const protocol::withdraw_server& command, const caller& requester);
  void handle(const protocol::await_server_ready& command, const caller& requester);

  void handle(const action_done& done);
  void handle(const call_done& done);
  void handle(const process_ended& ended);
  void handle(const process_replaced& replaced);

  /// Takes the next step towards the desired state. Call it after each input, and at `next_deadline`.
  void advance();
  /// How long the node may put off the server's report and adoption record after the latest input. Both list all
  /// adapters, so renewing them for each adapter of a large server would take quadratic time. Call it once per input.
  [[nodiscard]] duration take_report_delay() noexcept;
  /// Queues a new `adoption_record` if its content has changed. Call it before the effects of `advance` go to the
  /// driver.
  void update_adoption_record();
  [[nodiscard]] instant next_deadline() const noexcept;

  [[nodiscard]] protocol::server_status status() const;
  /// The desired plan. Null unless the server is assigned to this node.
  [[nodiscard]] const shared_plan& plan() const noexcept { return desired_plan_; }
  [[nodiscard]] bool is_assigned() const noexcept { return desired_plan_ != nullptr; }
  [[nodiscard]] bool runs_with_adapter(const std::string& id) const {
    return is_assigned() && is_running() && find_adapter(id) != nullptr;
  }
  /// Whether the last `assign` and `remove_data` have been carried out, or have failed (see `install_failure`).
  [[nodiscard]] bool is_settled() const noexcept;
  [[nodiscard]] std::string install_failure() const;
  /// Why the running process lacks changed properties; empty if it has them. A server without an Ice.Admin object
  /// cannot receive properties, but that is a failure only if `is_strict` is set.
  [[nodiscard]] std::string delivery_failure(bool is_strict) const {
    return run_ ? run_->delivery_failure(desired_plan_, is_strict) : "";
  }
  /// Whether the server has no process, and no `host_action` (an operation on files or processes) is pending for it.
  [[nodiscard]] bool is_idle() const noexcept;
  [[nodiscard]] bool is_stuck() const noexcept { return shared_.now >= stuck_at(); }

 private:
  using step = pending_step::kind;

  /// Facts about the server's processes that outlive a `process_run`.
  struct run_history {
    start_facts last_start{};
    std::int64_t started_at_ms{0};
    std::uint32_t starts{0};
    std::string start_warning{};
    protocol::unexpected_exits ends{};
  };

  [[nodiscard]] bool adopt(const found_server& directory);

  void handle_deadlines();
  void time_out_activation();
  void release_callers();
  void require_new_process();
  void stop_if_due();
  void take_next_step();
  void fail_install(const error& cause);
  void spawn();
  void finish_spawn(const action_done& done);
  void check_activation();
  void configure_check();
  void judge_end(const process_ended& ended);
  void become_inactive();
  void fail_start(const error& cause);
  void record_failure(std::string cause);
  void disable_after_failure();
  void delay_restart();
  void set_enabled(bool is_enabled);

  void wait_for_start(const caller& requester, const std::string& adapter);
  [[nodiscard]] result<void> may_start() const;
  [[nodiscard]] result<void> set_adapter(const protocol::register_adapter& command);
  [[nodiscard]] const catalog::descriptor::adapter_plan* find_adapter(const std::string& id) const;
  /// Whether the server has started and is healthy, as the answer to `await_server_ready`. Nullopt while that is
  /// undecided.
  [[nodiscard]] std::optional<result<void>> readiness_verdict() const;

  [[nodiscard]] server_state state() const noexcept { return run_ ? run_->state : server_state::inactive; }
  [[nodiscard]] bool is_running() const noexcept { return run_ && run_->is_running(); }
  [[nodiscard]] bool is_active() const noexcept { return run_ && run_->is_active(); }
  [[nodiscard]] bool is_enabled() const noexcept { return restarts_.is_enabled(); }
  /// Whether the mapped plan's system account may be used to read the server's files.
  [[nodiscard]] bool has_account() const noexcept { return step_.what != step::mapping && !installer_.has_failed(); }
  /// Whether the server is starting, and has so many adapters that further ones are reported in batches.
  [[nodiscard]] bool batches_reports() const noexcept;
  [[nodiscard]] bool has_mode(catalog::descriptor::activation_mode mode) const noexcept;
  [[nodiscard]] bool starts_on_demand() const noexcept;
  [[nodiscard]] bool wants_start() const noexcept;
  /// Whether the current process must stop. Call it only while there is a process.
  [[nodiscard]] bool must_stop() const noexcept {
    return run_->needs_restart || shared_.is_stopping || callers_.awaits_stop() ||
           shared_.now >= shared_.drained_at.value_or(instant_never);
  }
  [[nodiscard]] const process_run::adapter_map& adapters() const noexcept {
    return run_ ? run_->registered.adapters : foreign_adapters_.proxies();
  }
  [[nodiscard]] instant stuck_at() const noexcept;
  [[nodiscard]] duration activation_timeout() const noexcept {
    return timeout_or_default(desired_plan_ ? desired_plan_->activation_timeout_s : 0);
  }
  /// How long one action may take. An installation may have to change the owner of a large directory tree.
  [[nodiscard]] duration action_timeout() const noexcept {
    return std::max(protocol::disk_timeout, activation_timeout());
  }
  [[nodiscard]] duration timeout_or_default(std::int32_t seconds) const noexcept;

  const server_effects effects_;
  context& shared_{effects_.shared};

  // The desired state.
  shared_plan desired_plan_;
  shared_plan held_plan_;  ///< a deferred plan; it applies when the disk works again or the process has exited
  std::uint64_t assigned_properties_{0};
  restart_policy restarts_;
  bool is_start_requested_{false};
  /// The end of the activation timeout while a requested start waits for earlier steps. `run_` then takes it over.
  instant start_deadline_{instant_never};
  waiting_callers callers_{effects_};

  // The state of the server's installation on disk.
  pending_step step_;
  installer installer_{effects_};
  bytes adoption_record_;
  bool may_delay_report_{false};  ///< the latest input has at most added an adapter that no request awaits

  // The state of the server's processes.
  std::optional<process_run> run_;  ///< empty while the server is inactive
  foreign_adapters foreign_adapters_{effects_};
  run_history history_;
  server_health health_{effects_};
  readiness_gate readiness_{shared_};
};

}  // namespace muster::grid::node
