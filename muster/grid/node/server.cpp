#include "muster/grid/node/server.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/duration_text.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"

namespace muster::grid_node {
namespace {

using descriptor::activation_mode;

constexpr duration restart_delay_first = std::chrono::milliseconds{500};
constexpr duration restart_delay_max = std::chrono::seconds{30};
/// The restart backoff is reset if a process has run for `stable_uptime`, or has run for `successful_uptime` and exited
/// with 0.
constexpr duration stable_uptime = std::chrono::seconds{10};
constexpr duration successful_uptime = std::chrono::seconds{1};
/// How long after the end of a process its registrations may still arrive. A replica holds back a registration while it
/// cannot reach the node, but for less than this time.
constexpr duration registration_delay_max = std::chrono::seconds{10};
constexpr duration daemonising_time_max = std::chrono::seconds{5};
/// How long after the deadline of a `spawn_process` its result may still be on the way.
constexpr duration spawn_result_delay_max = std::chrono::seconds{1};
constexpr std::size_t unbatched_adapters_max = 32;
/// The delay grows with the size of a report, so that reports take a constant share of the time.
constexpr duration report_delay_per_adapter = std::chrono::milliseconds{1};

/// Whether the plan uses the data of this IceBox service. An empty `service` means the data of the whole server.
bool uses_data(const descriptor::server_plan& plan, const std::string& service) {
  return service.empty() || std::ranges::contains(plan.communicators, service, &descriptor::communicator_plan::service);
}

}  // namespace

server::server(const found_server& directory, context& shared)
    : effects_{directory.id, shared},
      is_disabled_{!directory.is_enabled},
      history_{.last_start = directory.start},
      restart_backoff_{restart_delay_first} {
  if (directory.pid == 0 || adopt(directory)) return;
  effects_.log(severity::warning, "server_left_over")
      .with("pid", directory.pid)
      .with("message",
            "this server's process was left running when the node restarted; the node cannot resume supervising the "
            "process, and stops it");
  run_.emplace(effects_, /*plan=*/nullptr, timeout_or_default(directory.deactivation_timeout_s));
  run_->pid = directory.pid;
  run_->begin_deactivation();
  run_->ask_to_end();
}

void server::assign(shared_plan plan, bool is_live) {
  held_plan_.reset();
  if (plan && desired_plan_ && *plan == *desired_plan_) return;
  const bool needs_new_process = !plan || !desired_plan_ || descriptor::needs_restart(*desired_plan_, *plan) ||
                                 (!is_live && !property_changes(*desired_plan_, *plan).empty());
  const bool keeps_owner = plan && desired_plan_ && plan->allocation == desired_plan_->allocation;
  if (needs_new_process && keeps_owner && shared_.has_failing_disk && is_active()) {
    held_plan_ = std::move(plan);
    return;
  }
  desired_plan_ = std::move(plan);
  forget_failures();  // The new plan may have fixed the cause of the failures.
  configure_check();
  if (needs_new_process) require_new_process();
  if (desired_plan_) return;
  installed_.plan.reset();
  installed_.failure.clear();
}

void server::review(bool is_live) {
  if (!installed_.failure.empty()) installed_.plan.reset();
  if (!run_ || !run_->started_plan) return;
  run_->delivery.repeats = !run_->delivery.unconfirmed.empty();
  if (!is_live && run_->is_outdated(*desired_plan_)) require_new_process();
}

void server::require_new_process() {
  if (run_ && run_->running_plan) run_->needs_restart = true;
  if (is_running() && has_mode(activation_mode::manual) && stop_waiters_.empty()) is_start_requested_ = true;
  adapters().clear();
}

void server::remove_data(std::string service) {
  if (run_ && run_->running_plan && uses_data(*run_->running_plan, service)) run_->needs_restart = true;
  data_to_erase_.insert(std::move(service));
}

// --- The next step ---

void server::advance() {
  if (held_plan_ && !(shared_.has_failing_disk && is_active())) assign(held_plan_);
  handle_deadlines();
  // Forget the endpoints of a process that the node did not start. Clients would use them and never trigger a start.
  if (starts_on_demand() && is_enabled()) foreign_adapters_.clear();
  if (run_ && must_stop()) stop_if_due();
  if (is_start_requested_) {
    if (const auto allowed = may_start(); !allowed) fail_start(allowed.error());
  }
  const bool awaits_spawn = is_start_requested_ && !run_;
  start_deadline_ = awaits_spawn ? std::min(start_deadline_, shared_.now + activation_timeout()) : instant_never;
  if (is_stuck()) release_callers();
  if (state() == server_state::deactivating || state() == server_state::activating) readiness_.note_restart();
  readiness_.advance(readiness_.is_pending() ? readiness_verdict() : std::nullopt, is_assigned());
  if (step_ == step::none && state() != server_state::deactivating) take_next_step();
}

duration server::take_report_delay() noexcept {
  const bool may_delay = std::exchange(may_delay_report_, false) && batches_reports();
  return may_delay ? report_delay_per_adapter * std::ssize(adapters()) : duration{};
}

bool server::batches_reports() const noexcept {
  return state() == server_state::activating && run_->registered.adapters.size() >= unbatched_adapters_max;
}

void server::handle_deadlines() {
  const auto now = shared_.now;
  if (restart_at_ && now >= *restart_at_) restart_at_.reset();
  if (disabled_until_ && now >= *disabled_until_) {
    disabled_until_.reset();
    effects_.log(severity::info, "server_enabled");
  }
  if (!run_) return;
  run_->advance_stop();
  health_.advance(*run_);
  if (now < run_->deadline) return;
  run_->deadline = instant_never;
  if (!run_->is_running()) {
    run_->stuck_at = now + action_timeout();  // even SIGKILL does not end a process that waits for some file systems
    return run_->kill();
  }
  if (!run_->registered.may_lack_one) return time_out_activation();
  run_->needs_restart = is_start_requested_ = true;
}

void server::time_out_activation() {
  const auto& plan = *run_->running_plan;
  const auto missing = std::ranges::find_if(plan.adapters, [&](const auto& adapter) {
    return adapter.has_server_lifetime && !adapters().contains(adapter.id);
  });
  const auto message =
      step_ == step::spawning
          ? spawn_timeout_text
          : fmt::format("the activation timed out: the server did not register {} within {}",
                        missing == plan.adapters.end() ? "its Ice.Admin object" : "adapter '" + missing->id + "'",
                        to_duration_text(timeout_or_default(plan.activation_timeout_s)));
  effects_.log(severity::warning, "server_activation_timed_out")
      .with("message",
            fmt::format("{}; see `muster servers logs {}`, or raise its activation-timeout", message, effects_.id));
  run_->set_state(server_state::activation_timed_out);
  record_failure(message);
  fail_start({errc::timed_out, message});
}

/// Answers all who wait for a stuck server. A start is cancelled. A stop and the queued actions still take effect, in
/// their order, so their callers are replaced by one whose answer is ignored.
void server::release_callers() {
  const error cause{errc::outcome_unknown, stuck_text};
  fail_start({errc::timed_out, stuck_text});
  if (readiness_.is_pending() && !is_active()) {
    readiness_.advance(fail(errc::unavailable, "{}", stuck_text), is_assigned());
  }
  const auto release = [&](caller& one) {
    if (one.link != local_link || one.request != 0) shared_.answer(std::exchange(one, {local_link}), fail(cause));
  };
  std::ranges::for_each(stop_waiters_, release);
  for (auto& [ticket, waiter] : host_waiters_) release(waiter.requester);
}

void server::stop_if_due() {
  if (std::exchange(run_->is_stopping_itself, false)) run_->ask_to_end();
  if (!is_running() || step_ == step::spawning) return;
  // Callers that still wait for the activation get a new process after the stop.
  if (!start_waiters_.empty()) is_start_requested_ = true;
  run_->stop(/*is_listed=*/!readiness_.is_withdrawn() && !shared_.drained_at);
}

void server::take_next_step() {
  if (!data_to_erase_.empty()) {
    auto service = std::move(data_to_erase_.extract(data_to_erase_.begin()).value());
    effects_.log(severity::info, "server_data_erased").with("service", service);
    installed_.plan.reset();
    step_ = service.empty() ? step::erasing_all : step::erasing;
    step_ticket_ = effects_.send_to_host(erase_data{std::move(service)});
    return;
  }
  if (!desired_plan_ || shared_.is_stopping) return;
  // If the installation has failed, try it again after a while, and each time that the server is to start.
  if (installed_.plan != desired_plan_ || (!installed_.failure.empty() && (wants_start() || !restart_at_))) {
    installed_.plan = installed_.mapped_plan = desired_plan_;
    installed_.failure.clear();
    if (!shared_.settings.maps_users) return install(desired_plan_->user);
    step_ = step::mapping;
    step_ticket_ = effects_.call_remote(map_user{desired_plan_->user});
  } else if (wants_start()) {
    spawn();
  } else if (is_active() && run_->lacks_properties_of(desired_plan_) && run_->delivery.tickets.empty()) {
    run_->deliver_properties(desired_plan_);
  }
}

void server::install(const std::string& account) {
  if (account != installed_.mapped_plan->user) {
    auto plan = std::make_shared<descriptor::server_plan>(*installed_.mapped_plan);
    plan->user = account;
    installed_.mapped_plan = std::move(plan);
  }
  step_ = step::installing;
  step_ticket_ = effects_.send_to_host(install_server{installed_.mapped_plan});
}

void server::fail_install(const error& cause) {
  if (!desired_plan_ || installed_.plan != desired_plan_) return;  // Skip a plan that is no longer wanted.
  installed_.failure = cause.message;
  if (std::exchange(installed_.reported_failure, cause.message) != cause.message || !run_) {
    effects_.log(severity::error, "server_not_installed")
        .with("message", "the node cannot install the server, and will retry: " + cause.message);
  }
  restart_at_ = shared_.now + restart_delay_max;  // retry later, in case the cause has been fixed
  if (run_) return;
  fail_start({errc::unavailable, cause.message});
  delay_restart();
}

void server::spawn() {
  is_start_requested_ = false;
  restart_at_.reset();
  foreign_adapters_.clear();
  history_.started_at_ms = shared_.wall_clock_ms();
  ++history_.starts;
  run_.emplace(effects_, desired_plan_, timeout_or_default(desired_plan_->deactivation_timeout_s));
  run_->start_time = shared_.now;
  run_->set_state(server_state::activating);
  step_ = step::spawning;
  run_->deadline = std::min(std::exchange(start_deadline_, instant_never), shared_.now + activation_timeout());
  run_->stuck_at = run_->deadline + spawn_result_delay_max;
  step_ticket_ = effects_.send_to_host(spawn_process{installed_.mapped_plan, run_->deadline});
}

void server::finish_spawn(const action_done& done) {
  if (done.failure) {
    effects_.log(severity::error, "server_start_failed")
        .with("message", "the node cannot start the server: " + done.failure->message);
    if (run_->needs_restart) {
      // The plan has changed meanwhile, so this failure says nothing about the server. Its callers get a new process.
      is_start_requested_ |= !start_waiters_.empty();
    } else {
      fail_start({errc::unavailable, done.failure->message});
      disable_after_failure();
      record_failure(done.failure->message);
    }
    return become_inactive();
  }
  run_->pid = done.pid;
  history_.last_start = done.start;
  history_.start_warning = done.warning;
  if (!done.warning.empty()) effects_.log(severity::warning, "server_variables_doubtful").with("message", done.warning);
  configure_check();
  effects_.log(severity::info, "server_started").with("pid", done.pid);
  run_->stuck_at = instant_never;
  check_activation();  // Check now, because the process may have registered before its start was reported.
}

void server::check_activation() {
  if (!is_running() || is_active() || run_->pid == 0 || run_->needs_restart || !stop_waiters_.empty()) return;
  if (!run_->has_all_registrations(/*incoming=*/nullptr)) return;
  run_->deadline = instant_never;
  run_->activation_time = shared_.now;
  run_->set_state(server_state::active);
  for (const auto& [requester, adapter] : std::exchange(start_waiters_, {})) {
    if (adapter.empty()) {
      shared_.answer(requester, {});
    } else {
      shared_.answer(requester, fail(errc::unavailable, "server '{}' has started, but has not activated adapter '{}'",
                                     effects_.id, adapter));
    }
  }
}

void server::configure_check() {
  if (health_.configure(desired_plan_, history_.last_start) && run_) run_->checks = {};
}

// --- Failures ---

void server::fail_start(const error& cause) {
  is_start_requested_ = false;
  start_deadline_ = instant_never;
  for (const auto& waiter : std::exchange(start_waiters_, {})) shared_.answer(waiter.requester, fail(cause));
}

void server::record_failure(std::string cause) {
  const bool has_account = step_ != step::mapping && installed_.failure.empty();
  const bool has_output = run_->pid != 0 && installed_.mapped_plan &&
                          !descriptor::properties_of(*installed_.mapped_plan)("Ice.StdErr").empty();
  const read_error_output read{installed_.mapped_plan, history_.last_start.error_offset};
  const auto output_ticket = has_account && has_output ? effects_.call_remote(read) : 0;
  health_.record_failure(*run_, std::move(cause), output_ticket, /*is_disabled=*/disabled_until_.has_value());
  readiness_.note_failure();
}

void server::forget_failures() {
  disabled_until_.reset();
  restart_at_.reset();
  restart_backoff_.reset();
  health_.forget_failures();
}

void server::disable_after_failure() {
  const auto period = shared_.settings.disable_on_failure;
  if (period == duration{} || !is_enabled() || !run_->running_plan || run_->needs_restart) return;
  disabled_until_ = period < duration{} ? instant_never : shared_.now + period;
  effects_.log(severity::warning, "server_disabled").with("message", may_start().error().message);
}

void server::delay_restart() {
  if (has_mode(activation_mode::always)) {
    restart_at_ = shared_.now + restart_backoff_.next(restart_delay_max, shared_.random);
  }
}

// --- Results of file and process operations, and of remote calls ---

void server::handle(const action_done& done) {
  effects_.actions->note_done(shared_.now);
  if (const auto waiter = host_waiters_.extract(done.ticket)) {
    const auto& [requester, new_is_enabled] = waiter.mapped();
    if (new_is_enabled && !done.failure) set_enabled(*new_is_enabled);
    return shared_.answer(requester, done.failure ? fail(*done.failure) : result<void>{});
  }
  if (run_ && run_->registered.held && run_->registered.held->ticket == done.ticket) {
    if (done.pid != 0) run_->pid = done.pid;
    const auto held = *std::exchange(run_->registered.held, std::nullopt);
    if (!is_assigned()) return shared_.answer(held.requester, may_start());
    return std::visit([&](const auto& command) { handle(command, held.requester); }, held.command);
  }
  const auto finished_step = done.ticket == step_ticket_ ? std::exchange(step_, step::none) : step::none;
  if (finished_step == step::spawning) return finish_spawn(done);
  // Erasing all data also erases the server's "disabled" mark on disk. Clear `is_disabled_` now, not when the erasure
  // is queued: an earlier command to disable the server may finish in between.
  if (finished_step == step::erasing_all && !done.failure) is_disabled_ = false;
  if (finished_step == step::installing && !done.failure) installed_.reported_failure.clear();
  may_delay_report_ = finished_step == step::none;  // such as the `note_registration` that follows each adapter
  if (!done.failure) return;
  if (finished_step == step::installing) return fail_install(*done.failure);
  effects_.log(severity::error, finished_step != step::none ? "server_data_not_erased" : "server_not_signalled")
      .with("message", done.failure->message);
}

void server::handle(const call_done& done) {
  if (done.ticket == step_ticket_) {
    step_ = step::none;
    return done.failure ? fail_install(*done.failure) : install(done.text);
  }
  health_.take_error_output(done);
  if (!run_) return;
  run_->handle(done, desired_plan_);
  // Do not stop a disabled server's process after a failed check, because the server could not start again.
  if (!health_.finish_check(*run_, done) || !is_enabled()) return;
  record_failure("it failed its check: " + run_->checks.failure);
  history_.ends.add(shared_.wall_clock_ms(), "a forced stop after a failed health check");
  run_->deactivation_timeout = health_.stop_timeout_of_failed(*run_);
  run_->needs_restart = is_start_requested_ = true;
}

void server::handle(const process_replaced& replaced) {
  if (!run_) return;
  run_->pid = replaced.pid;
  const auto& plan = run_->running_plan;
  if (!plan || descriptor::read_program_traits(descriptor::properties_of(*plan)).uses_ice) return;
  if (std::exchange(run_->has_daemonised, true) || !is_running()) return;
  if (run_->uptime() < daemonising_time_max || health_.may_still_start(*run_)) return;
  effects_.log(severity::warning, "server_left_over")
      .with("pid", run_->pid)
      .with("message", "the program has exited, so the node stops the processes that it left behind");
  run_->needs_restart = run_->has_only_leftovers = true;
}

void server::handle(const process_ended& ended) {
  if (!run_) return;
  if (!run_->end) {
    run_->end = {.was_expected = !is_running(), .time = shared_.now};
    if (is_running()) fail_start({errc::unavailable, "the server terminated unexpectedly with " + ended.cause});
  }
  if (ended.has_leftovers) return run_->wait_for_leftovers(/*is_wanted_again=*/!must_stop());

  const bool is_expected = run_->end->was_expected;
  const bool is_clean = is_expected && !ended.has_failed;
  auto& entry = effects_.log(is_clean ? severity::info : severity::warning, "server_ended")
                    .with("pid", run_->pid)
                    .with("cause", ended.cause);
  if (!is_clean) {
    entry.with("message", is_expected ? "the server failed while it was stopping; see `muster servers logs`"
                                      : "the server exited unexpectedly; see `muster servers logs`");
  }
  // Registrations from the ended process may still arrive, so refuse them for a while. The exception is a process that
  // exited successfully without being asked to: it may have told a service manager to start the real server.
  history_.late_registrations_until =
      shared_.now + (is_expected || ended.has_failed ? registration_delay_max : duration{});
  if (ended.has_failed) disable_after_failure();
  if (run_->running_plan) judge_end(ended);
  if (run_->uptime() >= (ended.has_exited_with_0 ? successful_uptime : stable_uptime)) restart_backoff_.reset();
  become_inactive();
}

void server::judge_end(const process_ended& ended) {
  const bool is_failure = health_.judge_end(*run_, ended, must_stop());
  const bool should_have_stayed = has_mode(activation_mode::always) && (!must_stop() || run_->has_only_leftovers);
  if (!is_failure && !should_have_stayed) return;
  // Another process takes the main process's place only after an exit with 0, and `ended` describes that other process.
  const std::string cause = run_->has_only_leftovers && !is_failure ? "exit code 0" : ended.cause;
  history_.ends.add(shared_.wall_clock_ms(), cause);
  health_.note_unwanted_exit();
  if (is_failure) return record_failure("the process terminated with " + cause);
  if (health_.exits_too_often()) record_failure("the process exits many times a minute, most recently with " + cause);
}

void server::become_inactive() {
  if (!stop_waiters_.empty()) restart_backoff_.reset();
  if (run_->running_plan && !run_->needs_restart) delay_restart();
  if (const auto& held = run_->registered.held) {
    shared_.answer(
        held->requester,
        fail(errc::not_found, "the process of server '{}' exited before its registration was complete", effects_.id));
  }
  history_.adapters = std::move(run_->registered.ever_seen);
  if (state() == server_state::deactivating) readiness_.note_restart();
  run_->set_state(server_state::inactive);
  run_.reset();
  for (const auto& requester : std::exchange(stop_waiters_, {})) shared_.answer(requester, {});
}

// --- State ---

instant server::next_deadline() const noexcept {
  const auto if_ahead = [&](instant time) { return time > shared_.now ? time : instant_never; };
  // If a rollout waits for this server to be healthy (`await_server_ready`), wake up once it has been active for
  // `server_start_period`. After that, each result of a health check may end the rollout's wait.
  const auto ready_at =
      readiness_.is_pending() && is_active() ? *run_->activation_time + server_start_period : instant_never;
  return std::min({run_ ? std::min(run_->next_deadline(), health_.next_deadline(*run_)) : instant_never,
                   readiness_.next_deadline(), if_ahead(ready_at), if_ahead(shared_.drained_at.value_or(instant_never)),
                   restart_at_.value_or(instant_never), disabled_until_.value_or(instant_never), if_ahead(stuck_at()),
                   if_ahead(health_.output_deadline())});
}

instant server::stuck_at() const noexcept {
  // Never give up on a spawn before its deadline. The node might exit, and the process might still start.
  if (step_ == step::spawning) return run_->stuck_at;
  return std::min(
      {effects_.actions->stuck_at(action_timeout()), start_deadline_, run_ ? run_->stuck_at : instant_never});
}

std::optional<result<void>> server::readiness_verdict() const {
  if (!desired_plan_) return may_start();
  if (is_disabled_ || shared_.drained_at) return result<void>{};
  if (held_plan_) return result<void>{fail(errc::unavailable, "{}", install_failure())};
  if (readiness_.has_failed() || state() == server_state::activation_timed_out) return health_.failure_verdict();
  if (auto allowed = may_start(); !allowed) return allowed;
  if (!run_ && !is_start_requested_) {
    return result<void>{fail(errc::unavailable, "{}",
                             installed_.failure.empty()
                                 ? "the process exited before it was ready; see `muster servers logs`"
                                 : installed_.failure)};
  }
  if (!is_active() || shared_.now < *run_->activation_time + server_start_period) return std::nullopt;
  return health_.check_verdict(*run_);
}

node_protocol::server_status server::status() const {
  const auto pid = run_ ? run_->pid : 0;
  node_protocol::server_status snapshot{.id = effects_.id, .state = state(), .pid = pid, .is_enabled = is_enabled()};
  if (!desired_plan_) {
    snapshot.state = is_idle() ? server_state::destroyed : server_state::destroying;
    return snapshot;
  }
  snapshot.condition = {.started_at_ms = history_.started_at_ms,
                        .starts = history_.starts,
                        .install_failure = held_plan_ ? install_failure() : installed_.reported_failure,
                        .is_withdrawn = readiness_.is_withdrawn()};
  if (step_ == step::installing && is_stuck()) snapshot.condition.install_failure = stuck_text;
  health_.describe(run_, snapshot);
  if (run_ && !history_.start_warning.empty()) {
    snapshot.warning.text.append(snapshot.warning.text.empty() ? "" : "; ").append(history_.start_warning);
  }
  if (auto& text = snapshot.warning.text; run_ && run_->is_outdated(*desired_plan_)) {
    text = fmt::format("{}{}{}", node_protocol::outdated_warning, text.empty() ? "" : "; ", text);
  }
  snapshot.ends = history_.ends;
  snapshot.port = {history_.last_start.port, history_.last_start.more_ports};
  // While a report may lack adapters, make the replicas ask this node for them, as they do for a start on demand.
  snapshot.starts_on_demand = (starts_on_demand() || batches_reports()) && !shared_.is_stopping;
  snapshot.activation_timeout = activation_timeout();
  snapshot.deactivation_timeout =
      pid != 0 ? run_->deactivation_timeout : timeout_or_default(desired_plan_->deactivation_timeout_s);
  const auto& proxies = run_ ? run_->registered.adapters : foreign_adapters_;
  for (const auto& [id, proxy] : proxies) snapshot.adapters.push_back({id, proxy});
  return snapshot;
}

std::string server::install_failure() const {
  return held_plan_ ? "the update is postponed because the node's disk is failing; the server keeps its previous "
                      "descriptor until the disk works again"
                    : installed_.failure;
}

bool server::is_settled() const noexcept {
  if (run_ && (run_->needs_restart || !run_->delivery.tickets.empty())) return false;
  if (state() == server_state::activating && run_->lacks_properties_of(desired_plan_)) return false;
  const bool changes_files = step_ != step::none && step_ != step::spawning;
  return installed_.plan == desired_plan_ && !changes_files && data_to_erase_.empty();
}

bool server::is_idle() const noexcept {
  const bool host_is_busy = (step_ != step::none && step_ != step::mapping) || !host_waiters_.empty();
  return !run_ && !host_is_busy && data_to_erase_.empty();
}

bool server::has_mode(activation_mode mode) const noexcept {
  return desired_plan_ && desired_plan_->activation == mode;
}

bool server::starts_on_demand() const noexcept {
  if (has_mode(activation_mode::session)) return desired_plan_->allocation != 0;  // A session has allocated the server.
  return has_mode(activation_mode::on_demand) || has_mode(activation_mode::always);
}

bool server::wants_start() const noexcept {
  if (run_ || !is_enabled()) return false;
  return is_start_requested_ || (has_mode(activation_mode::always) && !restart_at_);
}

duration server::timeout_or_default(std::int32_t seconds) const noexcept {
  return seconds > 0 ? std::chrono::seconds{seconds} : shared_.settings.wait_time;
}

}  // namespace muster::grid_node
