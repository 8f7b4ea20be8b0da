#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/backoff.hpp"
#include "muster/grid/node/context.hpp"
#include "muster/grid/node/property_changes.hpp"

namespace muster::grid_node {

/// The life cycle of one server. The inputs update the desired state and the actual state. `advance` then takes the
/// next step towards the desired state. One step runs at a time, in this order:
///
///     stop the process -> erase removed data -> map the user -> install -> start, or set changed properties
///
/// So a server never has two processes, and no data is erased while a process uses it. "Map the user" finds the
/// operating system account for the `user` in the server's descriptor. server.cpp implements the steps,
/// server_stopping.cpp the end of a process, server_properties.cpp the delivery of properties, server_health.cpp
/// failures and checks, server_adoption.cpp adoption, server_proof.cpp withdrawal and proof, and server_commands.cpp
/// the requests of replicas.
class server {
 public:
  /// `directory` describes the server's directory as the node found it at startup; a new server has only the id. If an
  /// earlier node process has left the server running, this adopts it, or else stops it.
  server(const found_server& directory, context& shared);

  /// Sets the desired `server_plan`, which describes how to run the server. With a null plan the server stops, and its
  /// data stays. If only properties change and `is_live` is set, the process keeps running and gets the new values.
  void assign(shared_plan plan, bool is_live = false);
  /// Call it before `assign`, with the `hash_of_properties` of the plan as the replica has sent it. Returns false if
  /// they are the same as before, so that any difference comes from the node's own configuration.
  bool note_assigned_properties(std::uint64_t hash) noexcept {
    return std::exchange(assigned_properties_, hash) != hash;
  }
  /// Checks an assigned server again; see `update_notice::reviewed`.
  void review(bool is_live);
  /// Unlike `enable_server`, this does not wait for the disk, so the server cannot start meanwhile.
  void disable_at_once();
  /// Erases the data of an IceBox service. An empty name erases all data of the server.
  void remove_data(std::string service);

  // Call these only for an assigned server. Each caller gets one answer.
  void handle(const node_protocol::activate_adapter& command, const caller& requester);
  void handle(const node_protocol::start_server& command, const caller& requester);
  void handle(const node_protocol::stop_server& command, const caller& requester);
  void handle(const node_protocol::signal_server& command, const caller& requester);
  void handle(const node_protocol::inspect& command, const caller& requester);
  void handle(const node_protocol::enable_server& command, const caller& requester);
  void handle(const node_protocol::register_adapter& command, const caller& requester);
  void handle(const node_protocol::register_process& command, const caller& requester);
  void handle(const node_protocol::withdraw_server& command, const caller& requester);
  void handle(const node_protocol::prove_server& command, const caller& requester);

  void handle(const action_done& done);
  void handle(const call_done& done);
  void handle(const process_ended& ended);
  void handle(const process_replaced& replaced);

  /// Call it after each input, and at `next_deadline`.
  void advance();
  /// Call it before the effects of `advance` are handed out.
  void update_adoption_record();
  [[nodiscard]] instant next_deadline() const noexcept;

  [[nodiscard]] node_protocol::server_status status() const;
  /// Null unless it is assigned.
  [[nodiscard]] const shared_plan& plan() const noexcept { return desired_plan_; }
  [[nodiscard]] bool is_assigned() const noexcept { return desired_plan_ != nullptr; }
  [[nodiscard]] bool runs_with_adapter(const std::string& id) const {
    return is_assigned() && is_running() && find_adapter(id) != nullptr;
  }
  /// The last `assign` and `remove_data` have been carried out, or have failed (see `install_failure`).
  [[nodiscard]] bool is_settled() const noexcept;
  [[nodiscard]] const std::string& install_failure() const noexcept { return install_failure_; }
  /// Why the running process lacks changed properties; empty if it has them. A server without a process object cannot
  /// get any, which counts only if `is_strict` is set.
  [[nodiscard]] std::string delivery_failure(bool is_strict) const;
  /// The server has no process, and no `host_action` (an operation on files or processes) is pending for it.
  [[nodiscard]] bool is_idle() const noexcept;

 private:
  /// A server that registers nothing is active at once. If it fails within this time, it has still failed to start.
  static constexpr duration start_period = std::chrono::seconds{1};

  using state = node_protocol::server_state;
  enum class step : std::uint8_t { none, erasing, erasing_all, mapping, installing, spawning };

  struct start_waiter {
    caller requester;
    std::string adapter;  ///< empty: waits until the server is active
  };

  /// A request that is answered when its `host_action` is done. Each action and each remote call has a *ticket*, a
  /// number that comes back with its result.
  struct host_waiter {
    caller requester;
    std::optional<bool> new_is_enabled{};  ///< the value that a `store_enabled` action stores
  };

  using registration = std::variant<node_protocol::register_adapter, node_protocol::register_process>;

  /// The registration that makes the server active. It waits until the host has found the process that sent it.
  struct held_registration {
    std::uint64_t ticket{0};
    registration command;
    caller requester;
  };

  /// The server's process has ended, and its leftovers have not.
  struct ending {
    bool was_expected{false};
    instant time{};
    instant terminate_helpers_at{instant_never};
    instant terminate_all_at{instant_never};
  };

  /// The checks of one process.
  struct check_state {
    instant due_at{};
    std::set<std::uint64_t> tickets{};     ///< the calls of the check that is running
    std::optional<std::string> failure{};  ///< of one of those
    std::uint32_t failure_count{0};        ///< in a row
    bool has_passed{false};
    node_protocol::check_warning warning{};
    std::optional<instant> unchecked_since{};  ///< since when the node has been unable to run the check
  };

  [[nodiscard]] bool adopt(const bytes& record);
  [[nodiscard]] bytes describe_for_successor() const;
  void judge_end(const process_ended& ended);
  void record_failure(std::string cause, instant time);
  void forgive_failures();
  [[nodiscard]] instant forgiveness_time() const noexcept;
  void configure_check();
  /// A program that names no check is held to its port once a copy of its service has listened on this node. Until
  /// then it may be a worker.
  [[nodiscard]] bool has_binding_check() const noexcept {
    return check_ && (!is_check_implied_ || shared_.listeners.contains(service_));
  }
  void set_service(std::string name);
  [[nodiscard]] bool checks_listed_port() const;
  [[nodiscard]] check_port describe_port_check() const;
  [[nodiscard]] node_protocol::check_warning current_warning() const;
  void note_own_failure(const error& cause);
  void note_passed_check(const std::string& warning);
  [[nodiscard]] instant next_check_time() const noexcept;
  [[nodiscard]] bool is_warming_up() const noexcept;
  /// The time from a failed check to the next one, for a process that is awaited eagerly.
  [[nodiscard]] std::optional<duration> warm_up_pause() const noexcept;
  void begin_check();
  void finish_check(const call_done& done);

  void advance_proof();
  /// Empty while the proof goes on.
  [[nodiscard]] std::optional<result<void>> proof_verdict() const;
  [[nodiscard]] instant proof_deadline() const noexcept;

  void handle_deadlines();
  void handle_leftover_deadlines();
  void require_new_process();
  void stop_if_due();
  void take_next_step();
  void install(const std::string& account);
  void fail_install(const error& cause);
  void spawn();
  void finish_spawn(const action_done& done);
  void check_activation();
  void deliver_properties();
  void finish_delivery(const call_done& done);
  /// How long the process still serves after it has left the lists.
  [[nodiscard]] duration stop_delay() const;
  void begin_deactivation();
  void ask_process_to_end();
  void send_stop_signal(signal_scope scope);
  void wait_for_leftovers();
  void kill_processes();
  void become_inactive();
  void fail_start(const error& cause);
  void disable_after_failure();
  void delay_restart();
  void set_enabled(bool is_enabled);
  void set_state(state next);

  void wait_for_start(start_waiter waiter);
  /// Tells the host of the registration. Returns true if the registration is held, and answered later.
  [[nodiscard]] bool hold_until_identified(const registration& command, const caller& requester);
  void release_registration();
  [[nodiscard]] result<void> may_start() const;
  [[nodiscard]] result<void> set_adapter(const node_protocol::register_adapter& command);
  [[nodiscard]] const descriptor::adapter_plan* find_adapter(const std::string& id) const;

  [[nodiscard]] bool is_enabled() const noexcept { return !is_disabled_ && !disabled_until_ && !shared_.drained_at; }
  [[nodiscard]] bool has_mode(descriptor::activation_mode mode) const noexcept;
  [[nodiscard]] bool starts_on_demand() const noexcept;
  [[nodiscard]] bool wants_start() const noexcept;
  [[nodiscard]] bool must_stop() const noexcept {
    return is_outdated_ || shared_.is_stopping || !stop_waiters_.empty() ||
           shared_.now >= shared_.drained_at.value_or(instant_never);
  }
  [[nodiscard]] bool has_properties_to_deliver() const noexcept;
  /// Whether the process has registered all that an active server needs, if `incoming` (may be null) is counted too.
  [[nodiscard]] bool has_all_registrations(const registration* incoming) const;
  /// The server's process is starting or running, and has not begun to stop.
  [[nodiscard]] bool is_running() const noexcept { return state_ != state::inactive && state_ != state::deactivating; }
  [[nodiscard]] duration timeout_or_default(std::int32_t seconds) const noexcept;

  std::uint64_t send_to_host(decltype(host_action::content) action);
  std::uint64_t call_remote(decltype(remote_call::content) content);
  event& log(severity level, std::string_view name);

  const std::string id_;
  context& shared_;

  // The desired state.
  shared_plan desired_plan_;
  std::set<std::string> data_to_erase_;    ///< service names; an empty name means the whole server
  bool is_disabled_{false};                ///< by an administrator
  std::optional<instant> disabled_until_;  ///< after a failure
  bool is_start_requested_{false};
  std::vector<start_waiter> start_waiters_;
  std::vector<caller> stop_waiters_;
  std::map<std::uint64_t, host_waiter> host_waiters_;  ///< by ticket

  // The files.
  step step_{step::none};
  std::uint64_t step_ticket_{0};
  shared_plan installed_plan_;  ///< the plan of the last installation that has begun
  shared_plan mapped_plan_;     ///< `installed_plan_`, with the user replaced by its system account
  std::string install_failure_;

  // The process.
  state state_{state::inactive};  ///< never `destroying` or `destroyed`
  shared_plan started_plan_;      ///< null for a process that the node has found and not adopted
  shared_plan running_plan_;      ///< `started_plan_`, or the plan whose properties were last sent to the process
  bool is_outdated_{false};       ///< the process must stop: the plan has changed, or its data is to be erased
  /// The process has deactivated a required adapter (`has_server_lifetime`), so it seems to be shutting itself down.
  /// This is only a guess, so the node still asks the process to end when it needs the server to stop.
  bool is_stopping_itself_{false};
  std::int32_t pid_{0};
  start_facts last_start_;
  bool is_identified_{false};  ///< the host has been told to make the registering process the server's process
  bool has_daemonised_{false};
  std::optional<held_registration> held_registration_;
  std::optional<ending> ending_;
  catalog::encoded_proxy process_;  ///< the *process object* (`Ice::Process`); null until it registers
  std::map<std::string, catalog::encoded_proxy> adapters_;
  std::set<std::string> ever_registered_adapters_;  ///< all adapters that the last process has registered
  /// An adapter's registration may arrive after its process has ended. So until this time, an inactive server refuses
  /// to register an adapter that is not in `ever_registered_adapters_`.
  instant late_registrations_until_{};
  /// A *rival* is a second process of this server. After the node refuses a rival's registration, the rival exits and
  /// deregisters its adapters. So the node ignores deregistrations until this time.
  instant rival_exit_deadline_{};
  std::set<std::uint64_t> delivery_tickets_;  ///< the tickets of unanswered `set_properties` calls
  properties_by_facet undelivered_;           ///< the changes that the process has not confirmed
  std::string delivery_failure_;
  bool repeats_delivery_{false};
  std::uint64_t shutdown_ticket_{0};
  duration deactivation_timeout_{};
  instant start_time_{};
  instant deadline_{instant_never};       ///< when the activation or the deactivation times out
  instant ask_to_end_at_{instant_never};  ///< when to send the stop signal, if that is delayed

  backoff restart_backoff_;
  std::optional<instant> restart_at_;  ///< the earliest restart of a server with the activation mode `always`

  // The adoption.
  bytes adoption_record_;
  std::uint64_t assigned_properties_{0};
  bool may_lack_registration_{false};  ///< the process was adopted while it started

  // The health.
  node_protocol::server_condition condition_;  ///< keeps its `install_failure` during the next attempt
  std::optional<instant> activation_time_;     ///< of the last process, if that has become active
  std::uint32_t failure_count_{0};
  duration probation_{};  ///< how long the next process must be active until the failures are forgiven
  std::uint64_t output_ticket_{0};
  descriptor::program_traits traits_;  ///< of `desired_plan_`
  std::optional<descriptor::health_check> check_;
  check_state checking_;
  bool is_check_implied_{false};
  std::string service_;  ///< of `desired_plan_`; may be empty

  // The withdrawal and the proof.
  instant withdrawn_until_{};
  std::multimap<instant, caller> withdrawal_waiters_;  ///< by the time of the answer
  std::vector<caller> proof_waiters_;
  bool has_failed_in_proof_{false};
};

}  // namespace muster::grid_node
