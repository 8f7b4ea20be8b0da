#include "muster/grid/node/server.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/duration_text.hpp"
#include "muster/grid/node/property_changes.hpp"

namespace muster::grid_node {
namespace {

using descriptor::activation_mode;

constexpr duration restart_delay_first = std::chrono::milliseconds{500};
constexpr duration restart_delay_max = std::chrono::seconds{30};
/// If a process has run this long before it ends, the restart delay goes back to `restart_delay_first`.
constexpr duration stable_uptime = std::chrono::seconds{10};
/// How long after the end of a process its registrations may still arrive. A replica holds back a registration while it
/// cannot reach the node, but for less than this time.
constexpr duration registration_delay_max = std::chrono::seconds{10};

std::string_view name_of(node_protocol::server_state state) {
  using enum node_protocol::server_state;
  switch (state) {
    case inactive: return "inactive";
    case activating: return "activating";
    case activation_timed_out: return "activation-timed-out";
    case active: return "active";
    case deactivating: return "deactivating";
    case destroying: return "destroying";
    case destroyed: return "destroyed";
  }
  return {};
}

/// An empty `service` stands for the data of the whole server.
bool uses_data(const descriptor::server_plan& plan, const std::string& service) {
  return service.empty() || std::ranges::any_of(plan.communicators, [&](const auto& communicator) {
           return communicator.service == service;
         });
}

}  // namespace

server::server(const found_server& directory, context& shared)
    : id_{directory.id},
      shared_{shared},
      is_disabled_{!directory.is_enabled},
      pid_{directory.pid},
      restart_backoff_{restart_delay_first} {
  if (pid_ == 0) return;
  log(severity::warning, "server_left_over")
      .with("pid", pid_)
      .with("message", "an earlier node process started this server; it is stopped before it can start again");
  deactivation_timeout_ = timeout_or_default(directory.deactivation_timeout_s);
  begin_deactivation();
  ask_process_to_end();
}

void server::assign(shared_plan plan) {
  if (plan && desired_plan_ && *plan == *desired_plan_) return;
  const bool needs_new_process = !plan || !desired_plan_ || descriptor::needs_restart(*desired_plan_, *plan);
  desired_plan_ = std::move(plan);
  // The server's new settings may have removed the cause of earlier failures.
  disabled_until_.reset();
  restart_at_.reset();
  restart_backoff_.reset();
  if (!needs_new_process) return;
  if (running_plan_) is_outdated_ = true;
  if (is_running() && has_mode(activation_mode::manual) && stop_waiters_.empty()) is_start_requested_ = true;
  adapters_.clear();
  if (desired_plan_) return;
  installed_plan_.reset();
  install_failure_.clear();
}

void server::remove_data(std::string service) {
  if (running_plan_ && uses_data(*running_plan_, service)) is_outdated_ = true;
  data_to_erase_.insert(std::move(service));
}

// --- The next step ---

void server::advance() {
  handle_deadlines();
  // Forget the endpoints of a process that the node did not start. Clients would use them and never trigger a start.
  if (state_ == state::inactive && starts_on_demand() && is_enabled()) adapters_.clear();
  stop_if_due();
  if (is_start_requested_) {
    if (const auto allowed = may_start(); !allowed) fail_start(allowed.error());
  }
  if (step_ == step::none && state_ != state::deactivating) take_next_step();
}

void server::handle_deadlines() {
  const auto now = shared_.now;
  if (restart_at_ && now >= *restart_at_) restart_at_.reset();
  if (disabled_until_ && now >= *disabled_until_) {
    disabled_until_.reset();
    log(severity::info, "server_enabled");
  }
  if (now >= ask_to_end_at_) ask_process_to_end();
  if (now < deadline_) return;
  deadline_ = instant_never;
  if (state_ == state::deactivating) {
    log(severity::warning, "server_killed")
        .with("pid", pid_)
        .with("message", "the server did not stop within " + to_duration_text(deactivation_timeout_));
    send_to_host(signal_process{"SIGKILL"});
    return;
  }
  const auto missing_adapter = std::ranges::find_if(running_plan_->adapters, [&](const auto& adapter) {
    return adapter.has_server_lifetime && !adapters_.contains(adapter.id);
  });
  const auto message = fmt::format(
      "the activation timed out: the server did not register {} within {}",
      missing_adapter == running_plan_->adapters.end() ? "its process object" : "adapter '" + missing_adapter->id + "'",
      to_duration_text(timeout_or_default(running_plan_->activation_timeout_s)));
  log(severity::warning, "server_activation_timed_out").with("message", message);
  set_state(state::activation_timed_out);
  fail_start({errc::timed_out, message});
}

void server::stop_if_due() {
  const bool must_stop = is_outdated_ || shared_.is_stopping || !stop_waiters_.empty();
  if (must_stop && std::exchange(is_stopping_itself_, false)) ask_process_to_end();
  if (!must_stop || !is_running() || step_ == step::spawning) return;
  // Callers that still wait for the activation get a new process after the stop.
  if (!start_waiters_.empty()) is_start_requested_ = true;
  // A server that is still starting gets time to register its process object, so that the node can shut it down through
  // that object.
  if (state_ == state::activating && running_plan_->registers_process && process_.is_null()) {
    ask_to_end_at_ = std::min(deadline_, shared_.now + deactivation_timeout_ / 2);
  } else {
    ask_process_to_end();
  }
  begin_deactivation();
}

void server::take_next_step() {
  if (!data_to_erase_.empty()) {
    auto service = std::move(data_to_erase_.extract(data_to_erase_.begin()).value());
    log(severity::info, "server_data_erased").with("service", service);
    installed_plan_.reset();
    step_ = service.empty() ? step::erasing_all : step::erasing;
    step_ticket_ = send_to_host(erase_data{std::move(service)});
    return;
  }
  if (!desired_plan_ || shared_.is_stopping) return;
  // If the installation has failed, try it again each time that the server is to start.
  if (installed_plan_ != desired_plan_ || (!install_failure_.empty() && wants_start())) {
    installed_plan_ = mapped_plan_ = desired_plan_;
    install_failure_.clear();
    if (!shared_.settings.maps_users) return install(desired_plan_->user);
    step_ = step::mapping;
    step_ticket_ = call_remote(map_user{desired_plan_->user});
  } else if (wants_start()) {
    spawn();
  } else if (state_ == state::active && running_plan_ != desired_plan_ && delivery_tickets_.empty()) {
    deliver_properties();
  }
}

void server::install(const std::string& account) {
  if (account != mapped_plan_->user) {
    auto plan = std::make_shared<descriptor::server_plan>(*mapped_plan_);
    plan->user = account;
    mapped_plan_ = std::move(plan);
  }
  step_ = step::installing;
  step_ticket_ = send_to_host(install_server{mapped_plan_});
}

void server::fail_install(const error& cause) {
  if (!desired_plan_ || installed_plan_ != desired_plan_) return;  // The plan has changed meanwhile.
  install_failure_ = cause.message;
  log(severity::error, "server_not_installed").with("message", cause.message);
  if (state_ != state::inactive) return;
  fail_start({errc::unavailable, cause.message});
  delay_restart();
}

void server::spawn() {
  is_start_requested_ = false;
  restart_at_.reset();
  running_plan_ = desired_plan_;
  deactivation_timeout_ = timeout_or_default(running_plan_->deactivation_timeout_s);
  adapters_.clear();
  ever_registered_adapters_.clear();
  start_time_ = shared_.now;
  set_state(state::activating);
  step_ = step::spawning;
  step_ticket_ = send_to_host(spawn_process{mapped_plan_});
}

void server::finish_spawn(const action_done& done) {
  if (done.failure) {
    log(severity::error, "server_start_failed").with("message", done.failure->message);
    fail_start({errc::unavailable, done.failure->message});
    disable_after_failure();
    become_inactive();
    return;
  }
  pid_ = done.pid;
  log(severity::info, "server_started").with("pid", pid_);
  deadline_ = shared_.now + timeout_or_default(running_plan_->activation_timeout_s);
  check_activation();  // The process may have registered before this report of its start arrived.
}

void server::check_activation() {
  if (pid_ == 0 || state_ == state::active || !is_running() || is_outdated_ || !stop_waiters_.empty()) return;
  if (running_plan_->registers_process && process_.is_null()) return;
  for (const auto& adapter : running_plan_->adapters) {
    if (adapter.has_server_lifetime && !adapters_.contains(adapter.id)) return;
  }
  deadline_ = instant_never;
  set_state(state::active);
  for (const auto& [requester, adapter] : std::exchange(start_waiters_, {})) {
    if (adapter.empty()) {
      shared_.answer(requester, {});
    } else {
      shared_.answer(requester, fail(errc::unavailable, "the server has started without adapter '{}'", adapter));
    }
  }
}

void server::deliver_properties() {
  auto changes = property_changes(*running_plan_, *desired_plan_);
  running_plan_ = desired_plan_;
  if (changes.empty()) return;
  if (process_.is_null()) {
    log(severity::warning, "properties_not_delivered")
        .with("message", "the server has no process object; restart it to give it the changed properties");
    return;
  }
  for (auto& [facet, values] : changes) {
    delivery_tickets_.insert(call_remote(set_properties{process_, facet, std::move(values)}));
  }
}

// --- Stopping ---

void server::begin_deactivation() {
  adapters_.clear();
  deadline_ = shared_.now + deactivation_timeout_;
  set_state(state::deactivating);
}

void server::ask_process_to_end() {
  ask_to_end_at_ = instant_never;
  if (process_.is_null()) {
    send_to_host(signal_process{"SIGTERM"});
  } else {
    shutdown_ticket_ = call_remote(shut_down_process{process_, deactivation_timeout_});
  }
}

void server::become_inactive() {
  if (!stop_waiters_.empty() || shared_.now - start_time_ >= stable_uptime) restart_backoff_.reset();
  if (running_plan_ && !is_outdated_) delay_restart();
  running_plan_.reset();
  is_outdated_ = is_stopping_itself_ = false;
  pid_ = 0;
  process_ = {};
  adapters_.clear();
  delivery_tickets_.clear();
  shutdown_ticket_ = 0;
  rival_exit_deadline_ = {};
  deadline_ = ask_to_end_at_ = instant_never;
  set_state(state::inactive);
  for (const auto& requester : std::exchange(stop_waiters_, {})) shared_.answer(requester, {});
}

void server::fail_start(const error& cause) {
  is_start_requested_ = false;
  for (const auto& waiter : std::exchange(start_waiters_, {})) shared_.answer(waiter.requester, fail(cause));
}

void server::disable_after_failure() {
  const auto period = shared_.settings.disable_on_failure;
  if (period == duration{} || !is_enabled() || !running_plan_ || is_outdated_) return;
  disabled_until_ = period < duration{} ? instant_never : shared_.now + period;
  log(severity::warning, "server_disabled").with("message", may_start().error().message);
}

void server::delay_restart() {
  if (has_mode(activation_mode::always)) {
    restart_at_ = shared_.now + restart_backoff_.next(restart_delay_max, shared_.random);
  }
}

// --- Results of actions and calls ---

void server::handle(const action_done& done) {
  if (const auto waiter = host_waiters_.extract(done.ticket)) {
    const auto& [requester, new_is_enabled] = waiter.mapped();
    if (new_is_enabled && !done.failure) set_enabled(*new_is_enabled);
    return shared_.answer(requester, done.failure ? fail(*done.failure) : result<void>{});
  }
  const auto finished_step = done.ticket == step_ticket_ ? std::exchange(step_, step::none) : step::none;
  if (finished_step == step::spawning) return finish_spawn(done);
  // Erasing all data also erases the server's "disabled" mark on disk. Clear `is_disabled_` now, not when the erasure
  // is queued: an earlier command to disable the server may finish in between.
  if (finished_step == step::erasing_all && !done.failure) is_disabled_ = false;
  if (!done.failure) return;
  if (finished_step == step::installing) return fail_install(*done.failure);
  log(severity::error, finished_step != step::none ? "server_data_not_erased" : "server_not_signalled")
      .with("message", done.failure->message);
}

void server::handle(const call_done& done) {
  if (done.ticket == step_ticket_) {
    step_ = step::none;
    return done.failure ? fail_install(*done.failure) : install(done.account);
  }
  const bool is_delivery = delivery_tickets_.erase(done.ticket) != 0;
  if (!done.failure) return;
  if (done.ticket == shutdown_ticket_) send_to_host(signal_process{"SIGTERM"});
  if (is_delivery) {
    log(severity::warning, "properties_not_delivered")
        .with("message", done.failure->message + "; restart the server to give it the changed properties");
  }
}

void server::handle(const process_ended& ended) {
  const bool is_expected = state_ == state::deactivating;
  log(is_expected && !ended.has_failed ? severity::info : severity::warning, "server_ended")
      .with("pid", pid_)
      .with("cause", ended.cause);
  if (!is_expected) fail_start({errc::unavailable, "the server terminated unexpectedly with " + ended.cause});
  // Registrations from the ended process may still arrive, so refuse them for a while. The exception is a process that
  // exited successfully without being asked to: it may be a script that has started the real server in the background.
  late_registrations_until_ = shared_.now + (is_expected || ended.has_failed ? registration_delay_max : duration{});
  if (ended.has_failed) disable_after_failure();
  become_inactive();
}

// --- State ---

instant server::next_deadline() const noexcept {
  return std::min(
      {deadline_, ask_to_end_at_, restart_at_.value_or(instant_never), disabled_until_.value_or(instant_never)});
}

node_protocol::server_status server::status() const {
  node_protocol::server_status snapshot{.id = id_, .state = state_, .pid = pid_, .is_enabled = is_enabled()};
  if (!desired_plan_) {
    snapshot.state = is_idle() ? state::destroyed : state::destroying;
    return snapshot;
  }
  snapshot.starts_on_demand = starts_on_demand() && !shared_.is_stopping;
  snapshot.activation_timeout = timeout_or_default(desired_plan_->activation_timeout_s);
  snapshot.deactivation_timeout =
      pid_ != 0 ? deactivation_timeout_ : timeout_or_default(desired_plan_->deactivation_timeout_s);
  for (const auto& [id, proxy] : adapters_) snapshot.adapters.push_back({id, proxy});
  return snapshot;
}

bool server::is_settled() const noexcept {
  const bool changes_files = step_ != step::none && step_ != step::spawning;
  return installed_plan_ == desired_plan_ && !changes_files && !is_outdated_ && data_to_erase_.empty() &&
         delivery_tickets_.empty();
}

bool server::is_idle() const noexcept {
  const bool host_is_busy = (step_ != step::none && step_ != step::mapping) || !host_waiters_.empty();
  return state_ == state::inactive && !host_is_busy && data_to_erase_.empty();
}

bool server::has_mode(activation_mode mode) const noexcept {
  return desired_plan_ && desired_plan_->activation == mode;
}

bool server::starts_on_demand() const noexcept {
  if (has_mode(activation_mode::session)) return desired_plan_->allocation != 0;  // A session has allocated the server.
  return has_mode(activation_mode::on_demand) || has_mode(activation_mode::always);
}

bool server::wants_start() const noexcept {
  if (state_ != state::inactive || !is_enabled()) return false;
  return is_start_requested_ || (has_mode(activation_mode::always) && !restart_at_);
}

duration server::timeout_or_default(std::int32_t seconds) const noexcept {
  return seconds > 0 ? std::chrono::seconds{seconds} : shared_.settings.wait_time;
}

// --- Effects ---

void server::set_state(state next) {
  state_ = next;
  if (shared_.settings.traces_servers) log(severity::info, "server_state_changed").with("state", name_of(next));
}

std::uint64_t server::send_to_host(decltype(host_action::content) action) {
  shared_.effects.actions.push_back({id_, ++shared_.last_ticket, std::move(action)});
  return shared_.last_ticket;
}

std::uint64_t server::call_remote(decltype(remote_call::content) content) {
  shared_.effects.calls.push_back({id_, ++shared_.last_ticket, std::move(content)});
  return shared_.last_ticket;
}

event& server::log(severity level, std::string_view name) {
  return shared_.effects.events.emplace_back(level, name).with("server", id_);
}

}  // namespace muster::grid_node
