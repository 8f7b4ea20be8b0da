#include "muster/grid/node/server.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/duration_text.hpp"

namespace muster::grid_node {
namespace {

using descriptor::activation_mode;

constexpr duration restart_delay_first = std::chrono::milliseconds{500};
constexpr duration restart_delay_max = std::chrono::seconds{30};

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
      last_start_{directory.start},
      restart_backoff_{restart_delay_first} {
  if (pid_ == 0 || adopt(directory.adoption)) return;
  log(severity::warning, "server_left_over")
      .with("pid", pid_)
      .with("message", "an earlier node process started this server; it is stopped before it can start again");
  deactivation_timeout_ = timeout_or_default(directory.deactivation_timeout_s);
  begin_deactivation();
  ask_process_to_end();
}

void server::assign(shared_plan plan, bool is_live) {
  if (plan && desired_plan_ && *plan == *desired_plan_) return;
  const bool needs_new_process = !plan || !desired_plan_ || descriptor::needs_restart(*desired_plan_, *plan) ||
                                 (!is_live && !property_changes(*desired_plan_, *plan).empty());
  desired_plan_ = std::move(plan);
  // The server's new settings may have removed the cause of earlier failures.
  disabled_until_.reset();
  restart_at_.reset();
  restart_backoff_.reset();
  forgive_failures();
  configure_check();
  if (needs_new_process) require_new_process();
  if (desired_plan_) return;
  installed_plan_.reset();
  install_failure_.clear();
}

void server::review(bool is_live) {
  if (!install_failure_.empty()) installed_plan_.reset();
  if (!started_plan_) return;
  repeats_delivery_ = !undelivered_.empty();
  const bool may_differ = repeats_delivery_ || !property_changes(*started_plan_, *desired_plan_).empty();
  if (!is_live && may_differ) require_new_process();
}

void server::require_new_process() {
  if (running_plan_) is_outdated_ = true;
  if (is_running() && has_mode(activation_mode::manual) && stop_waiters_.empty()) is_start_requested_ = true;
  adapters_.clear();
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
  advance_proof();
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
  if (ending_) handle_leftover_deadlines();
  if (now >= forgiveness_time()) forgive_failures();
  if (now >= next_check_time()) begin_check();
  if (now < deadline_) return;
  deadline_ = instant_never;
  if (state_ == state::deactivating) return kill_processes();
  if (may_lack_registration_) {
    is_outdated_ = is_start_requested_ = true;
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
  record_failure(message, now);
  fail_start({errc::timed_out, message});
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
  } else if (state_ == state::active && has_properties_to_deliver() && delivery_tickets_.empty()) {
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
  condition_.install_failure = install_failure_ = cause.message;
  log(severity::error, "server_not_installed").with("message", cause.message);
  if (state_ != state::inactive) return;
  fail_start({errc::unavailable, cause.message});
  delay_restart();
}

void server::spawn() {
  is_start_requested_ = false;
  restart_at_.reset();
  started_plan_ = running_plan_ = desired_plan_;
  deactivation_timeout_ = timeout_or_default(running_plan_->deactivation_timeout_s);
  adapters_.clear();
  ever_registered_adapters_.clear();
  start_time_ = shared_.now;
  activation_time_.reset();
  condition_.started_at_ms = shared_.wall_clock_ms();
  ++condition_.starts;
  set_state(state::activating);
  step_ = step::spawning;
  step_ticket_ = send_to_host(spawn_process{mapped_plan_});
}

void server::finish_spawn(const action_done& done) {
  if (done.failure) {
    log(severity::error, "server_start_failed").with("message", done.failure->message);
    fail_start({errc::unavailable, done.failure->message});
    disable_after_failure();
    record_failure(done.failure->message, shared_.now);
    become_inactive();
    return;
  }
  pid_ = done.pid;
  last_start_ = done.start;
  configure_check();
  log(severity::info, "server_started").with("pid", pid_);
  deadline_ = shared_.now + timeout_or_default(running_plan_->activation_timeout_s);
  check_activation();  // The process may have registered before this report of its start arrived.
}

void server::check_activation() {
  if (pid_ == 0 || state_ == state::active || !is_running() || is_outdated_ || !stop_waiters_.empty()) return;
  if (!has_all_registrations(/*incoming=*/nullptr)) return;
  deadline_ = instant_never;
  activation_time_ = shared_.now;
  set_state(state::active);
  for (const auto& [requester, adapter] : std::exchange(start_waiters_, {})) {
    if (adapter.empty()) {
      shared_.answer(requester, {});
    } else {
      shared_.answer(requester, fail(errc::unavailable, "the server has started without adapter '{}'", adapter));
    }
  }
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
  if (held_registration_ && held_registration_->ticket == done.ticket) {
    if (done.pid != 0) pid_ = done.pid;
    return release_registration();
  }
  const auto finished_step = done.ticket == step_ticket_ ? std::exchange(step_, step::none) : step::none;
  if (finished_step == step::spawning) return finish_spawn(done);
  // Erasing all data also erases the server's "disabled" mark on disk. Clear `is_disabled_` now, not when the erasure
  // is queued: an earlier command to disable the server may finish in between.
  if (finished_step == step::erasing_all && !done.failure) is_disabled_ = false;
  if (finished_step == step::installing && !done.failure) condition_.install_failure.clear();
  if (!done.failure) return;
  if (finished_step == step::installing) return fail_install(*done.failure);
  log(severity::error, finished_step != step::none ? "server_data_not_erased" : "server_not_signalled")
      .with("message", done.failure->message);
}

void server::handle(const call_done& done) {
  if (done.ticket == step_ticket_) {
    step_ = step::none;
    return done.failure ? fail_install(*done.failure) : install(done.text);
  }
  if (delivery_tickets_.erase(done.ticket) != 0) finish_delivery(done);
  if (checking_.tickets.erase(done.ticket) != 0) finish_check(done);
  if (done.ticket == output_ticket_) {
    condition_.last_failure.output = done.text;
    output_ticket_ = 0;
  }
  if (done.failure && done.ticket == shutdown_ticket_) send_stop_signal(signal_scope::server);
}

// --- State ---

instant server::next_deadline() const noexcept {
  const auto leftovers_at =
      ending_ ? std::min(ending_->terminate_helpers_at, ending_->terminate_all_at) : instant_never;
  const auto drained_at = shared_.drained_at > shared_.now ? *shared_.drained_at : instant_never;
  return std::min({forgiveness_time(), next_check_time(), proof_deadline(), drained_at, deadline_, ask_to_end_at_,
                   leftovers_at, restart_at_.value_or(instant_never), disabled_until_.value_or(instant_never)});
}

node_protocol::server_status server::status() const {
  node_protocol::server_status snapshot{.id = id_, .state = state_, .pid = pid_, .is_enabled = is_enabled()};
  if (!desired_plan_) {
    snapshot.state = is_idle() ? state::destroyed : state::destroying;
    return snapshot;
  }
  snapshot.condition = condition_;
  snapshot.port.number = last_start_.port;
  snapshot.warning = current_warning();
  snapshot.condition.awaits_check = has_binding_check() && !checking_.has_passed;
  snapshot.starts_on_demand = starts_on_demand() && !shared_.is_stopping;
  snapshot.activation_timeout = timeout_or_default(desired_plan_->activation_timeout_s);
  snapshot.deactivation_timeout =
      pid_ != 0 ? deactivation_timeout_ : timeout_or_default(desired_plan_->deactivation_timeout_s);
  for (const auto& [id, proxy] : adapters_) snapshot.adapters.push_back({id, proxy});
  return snapshot;
}

bool server::is_settled() const noexcept {
  const bool changes_files = step_ != step::none && step_ != step::spawning;
  const bool delivers = !delivery_tickets_.empty() || (state_ == state::activating && has_properties_to_deliver());
  return installed_plan_ == desired_plan_ && !changes_files && !is_outdated_ && data_to_erase_.empty() && !delivers;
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
  if (shared_.settings.traces_servers) log(severity::info, "server_state_changed").with("state", to_string(next));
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
