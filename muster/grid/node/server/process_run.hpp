#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>

#include "muster/grid/node/context.hpp"
#include "muster/grid/node/protocol/running_server.hpp"
#include "muster/grid/node/server/property_changes.hpp"

namespace muster::grid::node {

using protocol::server_state;

/// A server that fails within this time after its start counts as having failed to start, even if it was already
/// active. (A server that has nothing to register is active immediately.)
inline constexpr duration server_start_period = std::chrono::seconds{1};

/// One run of a server: from the start or adoption of its process until that process and all its descendants have
/// exited. It holds all state that must not carry over to the next process. `server` decides when to stop the process,
/// and this struct carries out the stop.
struct process_run {
  using registration = std::variant<protocol::register_adapter, protocol::register_process>;
  using adapter_map = std::map<std::string, catalog::encoded_proxy>;

  /// The registration that makes the server active. Its answer is deferred until `server_host` has found the process
  /// that sent it.
  struct held_registration {
    std::uint64_t ticket{0};
    registration command;
    caller requester;
  };

  /// The proxies that the process has registered.
  struct registrations {
    catalog::encoded_proxy process{};  ///< the *process object* (`Ice::Process`); null until it registers
    adapter_map adapters{};
    std::set<std::string> ever_seen{};  ///< the ids of all adapters registered so far, even if deregistered since
    /// `server_host` has been told to treat the process that registered as the server's main process.
    bool is_identified{false};
    bool may_lack_one{false};  ///< the process was adopted while starting, so a registration may be lost
    std::optional<held_registration> held{};
    /// A *rival* is a second process of this server. After the node refuses a rival's registration, the rival exits and
    /// deregisters its adapters. So the node ignores deregistrations until this time.
    instant rival_exit_deadline{};
  };

  struct property_delivery {
    std::set<std::uint64_t> tickets{};  ///< identify the unanswered `set_properties` calls
    properties_by_facet unconfirmed{};
    std::string failure{};
    bool repeats{false};
  };

  /// The state of the process's health checks, which `server_health` runs.
  struct check_results {
    instant due_at{};
    std::set<std::uint64_t> tickets{};          ///< identify the pending calls of the running check
    std::optional<std::string> call_failure{};  ///< set if a call of the running check has failed
    std::uint32_t failure_count{0};             ///< consecutive failed checks
    std::string failure{};                      ///< why the health check fails; empty if it does not
    bool has_passed{false};
    protocol::check_warning warning{};
    /// The `context::bound_address` for which the listed port has answered, or is being tested.
    std::string probed_address{};
    std::uint64_t probe_ticket{0};             ///< identifies a test of the listed port that is not part of a check
    std::optional<instant> unchecked_since{};  ///< since when the node has been unable to run the check
  };

  /// The state after the server's main process has exited, while its other processes are still running.
  struct process_end {
    bool was_expected{false};
    instant time{};
    instant terminate_helpers_at{instant_never};
    instant terminate_all_at{instant_never};
  };

  /// Begins a run. `plan` is null if an earlier node process left the process running, and it cannot be adopted.
  process_run(server_effects sink, const shared_plan& plan, duration stop_timeout)
      : effects{std::move(sink)}, started_plan{plan}, running_plan{plan}, deactivation_timeout{stop_timeout} {}

  /// Continues the run that an earlier node process has described. Set `pid` and `running_plan` first.
  void resume(const protocol::running_server& record, duration activation_timeout);
  /// This run's part of the record with which the next node process can `resume` it.
  [[nodiscard]] protocol::running_server describe_for_successor() const;

  void set_state(server_state next);
  /// The process is starting or running, and has not begun to stop.
  [[nodiscard]] bool is_running() const noexcept { return state != server_state::deactivating; }
  [[nodiscard]] bool is_active() const noexcept { return state == server_state::active; }
  [[nodiscard]] duration uptime() const noexcept { return (end ? end->time : effects.now()) - start_time; }
  [[nodiscard]] instant next_deadline() const noexcept;

  /// Whether the process has made all the registrations that the server needs to become active. `incoming`, if not
  /// null, counts as already made.
  [[nodiscard]] bool has_all_registrations(const registration* incoming) const;
  /// Reports the registration to `server_host`, which identifies the process that sent it. Returns true if the answer
  /// to `requester` is deferred until then.
  [[nodiscard]] bool hold_until_identified(const registration& command, const caller& requester);
  /// Fails with `already_exists` if the registration seems to come from a rival.
  [[nodiscard]] result<void> add_adapter(const protocol::register_adapter& command);
  /// Returns true, and begins the deactivation, if this shows that the process is shutting itself down.
  [[nodiscard]] bool remove_adapter(const catalog::descriptor::adapter_plan& adapter);
  void set_process(const catalog::encoded_proxy& proxy);
  /// Makes a starting process active if it has all its registrations. Returns true if it has become active now.
  bool try_activate();
  /// Logs that the activation has taken longer than `timeout`, changes the state, and returns the cause as a message.
  [[nodiscard]] std::string time_out_activation(duration timeout, bool is_spawning);

  [[nodiscard]] bool lacks_properties_of(const shared_plan& desired) const noexcept {
    return is_running() && !needs_restart && (running_plan != desired || delivery.repeats);
  }
  /// Whether the process may use other properties than `desired` has. Delivering them does not end this, because a
  /// program reads most properties only at its start.
  [[nodiscard]] bool is_outdated(const catalog::descriptor::server_plan& desired) const;
  void deliver_properties(const shared_plan& desired);
  /// Explains why the running process lacks its changed properties; empty if it has them. A process without an
  /// Ice.Admin object cannot receive them, but that is a failure only if `is_strict` is set.
  [[nodiscard]] std::string delivery_failure(const shared_plan& desired, bool is_strict) const;
  /// Handles the result of a call that sets the process's properties or shuts it down. Ignores other calls.
  void handle(const call_done& done, const shared_plan& desired);

  /// Begins the deactivation, and asks the process to exit. If the server `is_listed` in service discovery, the request
  /// may be delayed so that callers can drop the instance first.
  void stop(bool is_listed);
  void begin_deactivation();
  void ask_to_end();
  void wait_for_leftovers(bool is_wanted_again);
  /// Sends the signals that are due.
  void advance_stop();
  void kill();
  void send_stop_signal(signal_scope scope);
  /// Call it when all processes have exited, and `end` is set.
  void log_end(const process_ended& ended) const;

  const server_effects effects;
  server_state state{server_state::activating};  ///< `inactive` only just before the run is destroyed
  std::int32_t pid{0};                           ///< 0 until the process has started
  const shared_plan started_plan;
  /// The plan whose properties were last sent to the process, even if unconfirmed. At first it is `started_plan`.
  shared_plan running_plan;
  instant start_time{};
  std::optional<instant> activation_time;
  instant deadline{instant_never};  ///< when the activation or the deactivation times out
  /// When the node's child should long have been reported as started, or a killed process as ended.
  instant stuck_at{instant_never};
  bool has_daemonised{false};
  bool has_only_leftovers{false};  ///< the program has exited by itself, too late to count as daemonising
  registrations registered;
  property_delivery delivery;
  check_results checks;

  bool needs_restart{false};  ///< the process must stop: the plan has changed, or its data is to be erased
  /// The process has deactivated a required adapter (`has_server_lifetime`), so it seems to be shutting itself down.
  /// This is only a guess, so the node still asks the process to exit when it needs the server to stop.
  bool is_stopping_itself{false};
  duration deactivation_timeout;
  instant ask_to_end_at{instant_never};  ///< when to send the stop signal, if that is delayed
  std::uint64_t shutdown_ticket{0};
  std::optional<process_end> end;
};

}  // namespace muster::grid::node
