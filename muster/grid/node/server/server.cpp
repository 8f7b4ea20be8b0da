#include "muster/grid/node/server/server.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <variant>

#include "muster/grid/node/protocol/message_codec.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"

namespace muster::grid::node {
namespace {

using catalog::descriptor::activation_mode;

constexpr duration daemonising_time_max = std::chrono::seconds{5};
/// How long after the deadline of a `spawn_process` its result may still be on the way.
constexpr duration spawn_result_delay_max = std::chrono::seconds{1};
constexpr std::size_t unbatched_adapters_max = 32;
/// The delay grows with the size of a report, so that reports take a constant share of the time.
constexpr duration report_delay_per_adapter = std::chrono::milliseconds{1};

/// Whether the plan uses the data of this IceBox service. An empty `service` means the data of the whole server.
bool uses_data(const catalog::descriptor::server_plan& plan, const std::string& service) {
  return service.empty() ||
         std::ranges::contains(plan.communicators, service, &catalog::descriptor::communicator_plan::service);
}

}  // namespace

server::server(const found_server& directory, context& shared)
    : effects_{directory.id, shared},
      restarts_{effects_, directory.is_enabled},
      history_{.last_start = directory.start} {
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

bool server::adopt(const found_server& directory) {
  auto found = protocol::decode_running_server(directory.adoption);
  if (!found || found->running_plan.id != effects_.id) return false;
  effects_.log(severity::info, "server_adopted").with("pid", directory.pid);
  adoption_record_ = directory.adoption;
  desired_plan_ = std::make_shared<catalog::descriptor::server_plan>(std::move(found->running_plan));
  assigned_properties_ = found->assigned_properties;
  history_.started_at_ms = found->started_at_ms;
  history_.starts = found->starts;
  configure_check();
  run_.emplace(effects_, std::make_shared<catalog::descriptor::server_plan>(std::move(found->started_plan)),
               timeout_or_default(desired_plan_->deactivation_timeout_s));
  run_->pid = directory.pid;
  run_->running_plan = desired_plan_;
  run_->resume(*found, activation_timeout());
  return true;
}

void server::update_adoption_record() {
  bytes record;
  if (is_running() && !run_->needs_restart) {
    auto content = run_->describe_for_successor();
    content.assigned_properties = assigned_properties_;
    content.started_at_ms = history_.started_at_ms;
    content.starts = history_.starts;
    record = encode_running_server(content);
  }
  if (record == adoption_record_) return;
  adoption_record_ = record;
  shared_.effects.records.push_back({effects_.id, std::move(record)});
}

// --- The desired plan ---

void server::assign(shared_plan plan, bool is_live) {
  held_plan_.reset();
  if (plan && desired_plan_ && *plan == *desired_plan_) return;
  const bool needs_new_process = !plan || !desired_plan_ || catalog::descriptor::needs_restart(*desired_plan_, *plan) ||
                                 (!is_live && !property_changes(*desired_plan_, *plan).empty());
  const bool keeps_owner = plan && desired_plan_ && plan->allocation == desired_plan_->allocation;
  if (needs_new_process && keeps_owner && shared_.has_failing_disk && is_active()) {
    held_plan_ = std::move(plan);
    return;
  }
  desired_plan_ = std::move(plan);
  // The new plan may have fixed the cause of the failures.
  restarts_.forget_failures();
  health_.forget_failures();
  configure_check();
  if (needs_new_process) require_new_process();
  if (!desired_plan_) installer_.forget();
}

void server::review(bool is_live) {
  installer_.retry_if_failed();
  if (!run_ || !run_->started_plan) return;
  run_->delivery.repeats = !run_->delivery.unconfirmed.empty();
  if (!is_live && run_->is_outdated(*desired_plan_)) require_new_process();
}

void server::require_new_process() {
  if (run_ && run_->running_plan) run_->needs_restart = true;
  if (is_running() && has_mode(activation_mode::manual) && !callers_.awaits_stop()) is_start_requested_ = true;
  run_ ? run_->registered.adapters.clear() : foreign_adapters_.clear();
}

void server::remove_data(std::string service) {
  if (run_ && run_->running_plan && uses_data(*run_->running_plan, service)) run_->needs_restart = true;
  installer_.remove_data(std::move(service));
}

// --- Requests of replicas ---

void server::handle(const protocol::activate_adapter& command, const caller& requester) {
  if (find_adapter(command.adapter) == nullptr) {
    shared_.answer(requester, fail(errc::not_found, "server '{}' has no adapter '{}'", effects_.id, command.adapter));
  } else if (const auto allowed = may_start(); !allowed || adapters().contains(command.adapter)) {
    shared_.answer(requester, allowed);
  } else if (is_active()) {
    shared_.answer(requester, fail(errc::unavailable, "server '{}' is running, but has not activated adapter '{}'",
                                   effects_.id, command.adapter));
  } else if (!starts_on_demand() && batches_reports()) {
    // The replica has asked only because its report may be behind. It gets a new one before this answer.
    shared_.answer(requester, {});
  } else if (!starts_on_demand() && !is_running() && !is_start_requested_) {
    shared_.answer(requester, fail(errc::unavailable,
                                   "the server's activation mode is manual; start it with `muster servers start`"));
  } else {
    wait_for_start(requester, command.adapter);
  }
}

void server::handle(const protocol::start_server& /*command*/, const caller& requester) {
  // A failure may have disabled the server temporarily. An administrator's start request enables it again.
  restarts_.end_temporary_disabling();
  if (const auto allowed = may_start(); !allowed) return shared_.answer(requester, allowed);
  if (is_active()) return shared_.answer(requester, fail(errc::conflict, "the server is already active"));
  wait_for_start(requester, /*adapter=*/{});
}

void server::wait_for_start(const caller& requester, const std::string& adapter) {
  if (state() == server_state::activation_timed_out) {
    if (step_.what == step::spawning) return shared_.answer(requester, fail(errc::timed_out, "{}", stuck_text));
    return shared_.answer(
        requester,
        fail(errc::timed_out,
             "the server's activation timed out; stop the server with `muster servers stop`, and then try again"));
  }
  if (!is_running()) is_start_requested_ = true;
  callers_.await_start(requester, adapter);
}

result<void> server::may_start() const {
  if (!desired_plan_) {
    return fail(errc::not_found, "the server was removed from node '{}'", shared_.settings.facts.name);
  }
  if (!is_enabled()) return restarts_.may_start();
  if (shared_.is_stopping) return fail(errc::unavailable, "node '{}' is shutting down", shared_.settings.facts.name);
  if (has_mode(activation_mode::session) && desired_plan_->allocation == 0) {
    return fail(errc::unavailable,
                "no session owns the server; its activation mode is session, so a client must allocate it first");
  }
  return {};
}

void server::handle(const protocol::stop_server& /*command*/, const caller& requester) {
  const bool was_start_requested = is_start_requested_;
  fail_start({errc::unavailable, "an administrator stopped the server before it was active"});
  if (run_) return callers_.await_stop(requester);
  foreign_adapters_.clear();  // Forget any endpoints that a process started by hand has left registered.
  shared_.answer(requester,
                 was_start_requested ? result<void>{} : fail(errc::conflict, "the server is already inactive"));
}

void server::handle(const protocol::signal_server& command, const caller& requester) {
  callers_.await_action(effects_.send_to_host(signal_process{command.signal}), {requester});
}

void server::handle(const protocol::inspect& command, const caller& requester) {
  const bool is_facet_call = std::holds_alternative<protocol::facet_call>(command.content);
  // The node reads a server's files with the rights of the server's system account. If user names are mapped to
  // accounts, no file may be read until the mapping and the installation have succeeded.
  const bool lacks_account = shared_.settings.maps_users && !has_account();
  if (!installer_.mapped_plan() || (lacks_account && !is_facet_call)) {
    return shared_.answer(
        requester,
        fail(errc::unavailable, "server '{0}' is not installed on its node yet; see `muster servers describe {0}`",
             effects_.id));
  }
  const auto process = run_ ? run_->registered.process : catalog::encoded_proxy{};
  if (is_facet_call && process.is_null()) {
    return shared_.answer(
        requester,
        fail(errc::unavailable,
             "server '{}' has not registered an Ice.Admin object; check that it is running and has Ice.Admin.Endpoints",
             effects_.id));
  }
  shared_.effects.inspections.push_back(
      {requester.link, requester.request, command.content, installer_.mapped_plan(), process});
}

void server::handle(const protocol::enable_server& command, const caller& requester) {
  callers_.await_action(effects_.send_to_host(store_enabled{command.is_enabled}), {requester, command.is_enabled});
}

void server::disable_at_once() {
  if (restarts_.is_disabled_by_administrator()) return;
  set_enabled(false);
  callers_.await_action(effects_.send_to_host(store_enabled{false}), {ignored_caller});
  // Stop the server if it is running: a slave may already have told the node to start it.
  if (run_) handle(protocol::stop_server{effects_.id}, ignored_caller);
}

void server::set_enabled(bool is_enabled) {
  restarts_.set_enabled(is_enabled);
  health_.forget_failures();
}

void server::handle(const protocol::register_adapter& command, const caller& requester) {
  if (find_adapter(command.adapter) != nullptr && run_ && run_->hold_until_identified(command, requester)) return;
  const auto outcome = set_adapter(command);
  if (outcome && shared_.settings.traces_adapters) {
    effects_.log(severity::info, command.proxy.is_null() ? "adapter_deactivated" : "adapter_activated")
        .with("adapter", command.adapter)
        .with("endpoints", catalog::endpoints_text(command.proxy.view()));
  }
  shared_.answer(requester, outcome);
}

result<void> server::set_adapter(const protocol::register_adapter& command) {
  const auto* adapter = find_adapter(command.adapter);
  if (adapter != nullptr && run_) run_->registered.ever_seen.insert(adapter->id);
  if (run_ && (!is_running() || run_->needs_restart)) return {};  // Do not publish endpoints that are about to close.
  if (adapter == nullptr) return fail(errc::not_found, "server '{}' has no adapter '{}'", effects_.id, command.adapter);

  // A null proxy deregisters the adapter.
  if (command.proxy.is_null()) {
    if (!run_) {
      foreign_adapters_.remove(adapter->id);
    } else if (run_->remove_adapter(*adapter)) {
      fail_start({errc::unavailable, fmt::format("the server deactivated adapter '{}' as it started", adapter->id)});
    }
    return {};
  }
  // A replica asks only for the adapters that it lacks, so report changed endpoints at once.
  const bool joins_batch = batches_reports() && !adapters().contains(adapter->id);
  auto added = run_ ? run_->add_adapter(command) : foreign_adapters_.add(command, starts_on_demand() && is_enabled());
  if (!added) return added;
  const bool was_awaited = callers_.answer_adapter(adapter->id);
  may_delay_report_ = joins_batch && !was_awaited;
  check_activation();
  return {};
}

void server::handle(const protocol::register_process& command, const caller& requester) {
  if (!run_) return shared_.answer(requester, {});
  if (run_->hold_until_identified(command, requester)) return;
  run_->set_process(command.proxy);
  check_activation();
  shared_.answer(requester, {});
}

void server::handle(const protocol::withdraw_server& command, const caller& requester) {
  const auto delay = is_running() ? std::clamp<duration>(command.delay, {}, std::chrono::hours{24}) : duration{};
  readiness_.withdraw(requester, delay);
}

void server::handle(const protocol::await_server_ready& /*command*/, const caller& requester) {
  readiness_.await_ready(requester);
  if (!is_running()) is_start_requested_ = true;
}

const catalog::descriptor::adapter_plan* server::find_adapter(const std::string& id) const {
  const auto found = std::ranges::find(desired_plan_->adapters, id, &catalog::descriptor::adapter_plan::id);
  return found == desired_plan_->adapters.end() ? nullptr : &*found;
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
  if (step_.what == step::none && state() != server_state::deactivating) take_next_step();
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
  restarts_.advance();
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
  const auto message = run_->time_out_activation(timeout_or_default(run_->running_plan->activation_timeout_s),
                                                 /*is_spawning=*/step_.what == step::spawning);
  record_failure(message);
  fail_start({errc::timed_out, message});
}

/// Answers all who wait for a stuck server. A start is cancelled, but a stop and the queued actions still take effect.
void server::release_callers() {
  fail_start({errc::timed_out, stuck_text});
  if (readiness_.is_pending() && !is_active()) {
    readiness_.advance(fail(errc::unavailable, "{}", stuck_text), is_assigned());
  }
  callers_.release({errc::outcome_unknown, stuck_text});
}

void server::stop_if_due() {
  if (std::exchange(run_->is_stopping_itself, false)) run_->ask_to_end();
  if (!is_running() || step_.what == step::spawning) return;
  // Callers that still wait for the activation get a new process after the stop.
  if (callers_.awaits_start()) is_start_requested_ = true;
  run_->stop(/*is_listed=*/!readiness_.is_withdrawn() && !shared_.drained_at);
}

void server::take_next_step() {
  if (installer_.has_data_to_erase()) {
    step_ = installer_.erase_next();
    return;
  }
  if (!desired_plan_ || shared_.is_stopping) return;
  // If the installation has failed, try it again after a while, and each time that the server is to start.
  if (!installer_.has_begun(desired_plan_) || (installer_.has_failed() && (wants_start() || !restarts_.is_delayed()))) {
    step_ = installer_.begin(desired_plan_);
  } else if (wants_start()) {
    spawn();
  } else if (is_active() && run_->lacks_properties_of(desired_plan_) && run_->delivery.tickets.empty()) {
    run_->deliver_properties(desired_plan_);
  }
}

void server::fail_install(const error& cause) {
  if (!desired_plan_ || !installer_.has_begun(desired_plan_)) return;  // Skip a plan that is no longer wanted.
  installer_.note_failure(cause, /*has_process=*/run_.has_value());
  restarts_.delay_install();
  if (run_) return;
  fail_start({errc::unavailable, cause.message});
  delay_restart();
}

void server::spawn() {
  is_start_requested_ = false;
  restarts_.cancel_delay();
  foreign_adapters_.clear();
  history_.started_at_ms = shared_.wall_clock_ms();
  ++history_.starts;
  run_.emplace(effects_, desired_plan_, timeout_or_default(desired_plan_->deactivation_timeout_s));
  run_->start_time = shared_.now;
  run_->set_state(server_state::activating);
  run_->deadline = std::min(std::exchange(start_deadline_, instant_never), shared_.now + activation_timeout());
  run_->stuck_at = run_->deadline + spawn_result_delay_max;
  step_ = {step::spawning, effects_.send_to_host(spawn_process{installer_.mapped_plan(), run_->deadline})};
}

void server::finish_spawn(const action_done& done) {
  if (done.failure) {
    effects_.log(severity::error, "server_start_failed")
        .with("message", "the node cannot start the server: " + done.failure->message);
    if (run_->needs_restart) {
      // The plan has changed meanwhile, so this failure says nothing about the server. Its callers get a new process.
      is_start_requested_ |= callers_.awaits_start();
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
  if (run_ && !callers_.awaits_stop() && run_->try_activate()) callers_.answer_start();
}

void server::configure_check() {
  if (health_.configure(desired_plan_, history_.last_start) && run_) run_->checks = {};
}

// --- Failures ---

void server::fail_start(const error& cause) {
  is_start_requested_ = false;
  start_deadline_ = instant_never;
  callers_.fail_start(cause);
}

void server::record_failure(std::string cause) {
  const auto& plan = installer_.mapped_plan();
  const bool has_output = run_->pid != 0 && plan && !catalog::descriptor::properties_of(*plan)("Ice.StdErr").empty();
  const read_error_output read{plan, history_.last_start.error_offset};
  const auto output_ticket = has_account() && has_output ? effects_.call_remote(read) : 0;
  health_.record_failure(*run_, std::move(cause), output_ticket, restarts_.is_disabled_by_failure());
  readiness_.note_failure();
}

void server::disable_after_failure() {
  if (run_->running_plan && !run_->needs_restart) restarts_.disable_after_failure();
}

void server::delay_restart() {
  if (has_mode(activation_mode::always)) restarts_.delay_restart();
}

// --- Results of file and process operations, and of remote calls ---

void server::handle(const action_done& done) {
  effects_.actions->note_done(shared_.now);
  if (const auto waiter = callers_.answer_action(done)) {
    if (waiter->new_is_enabled && !done.failure) set_enabled(*waiter->new_is_enabled);
    return;
  }
  if (run_ && run_->registered.held && run_->registered.held->ticket == done.ticket) {
    if (done.pid != 0) run_->pid = done.pid;
    const auto held = *std::exchange(run_->registered.held, std::nullopt);
    if (!is_assigned()) return shared_.answer(held.requester, may_start());
    return std::visit([&](const auto& command) { handle(command, held.requester); }, held.command);
  }
  const auto finished_step = done.ticket == step_.ticket ? std::exchange(step_.what, step::none) : step::none;
  if (finished_step == step::spawning) return finish_spawn(done);
  // Erasing all data also erases the server's "disabled" mark on disk. Enable the server now, not when the erasure is
  // queued: an earlier command to disable the server may finish in between.
  if (finished_step == step::erasing_all && !done.failure) restarts_.note_data_erased();
  if (finished_step == step::installing && !done.failure) installer_.note_success();
  may_delay_report_ = finished_step == step::none;  // such as the `note_registration` that follows each adapter
  if (!done.failure) return;
  if (finished_step == step::installing) return fail_install(*done.failure);
  effects_.log(severity::error, finished_step != step::none ? "server_data_not_erased" : "server_not_signalled")
      .with("message", done.failure->message);
}

void server::handle(const call_done& done) {
  if (done.ticket == step_.ticket) {
    step_.what = step::none;
    if (done.failure) return fail_install(*done.failure);
    step_ = installer_.install_as(done.text);
    return;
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
  if (!plan || catalog::descriptor::read_program_traits(catalog::descriptor::properties_of(*plan)).uses_ice) return;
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

  run_->log_end(ended);
  foreign_adapters_.note_exit(ended, run_->end->was_expected);
  if (ended.has_failed) disable_after_failure();
  if (run_->running_plan) judge_end(ended);
  restarts_.note_exit(ended, run_->uptime());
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
  if (callers_.awaits_stop()) restarts_.reset_backoff();
  if (run_->running_plan && !run_->needs_restart) delay_restart();
  if (const auto& held = run_->registered.held) {
    shared_.answer(
        held->requester,
        fail(errc::not_found, "the process of server '{}' exited before its registration was complete", effects_.id));
  }
  foreign_adapters_.note_arrived(std::move(run_->registered.ever_seen));
  if (state() == server_state::deactivating) readiness_.note_restart();
  run_->set_state(server_state::inactive);
  run_.reset();
  callers_.answer_stop();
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
                   restarts_.next_deadline(), if_ahead(stuck_at()), if_ahead(health_.output_deadline())});
}

instant server::stuck_at() const noexcept {
  // Never give up on a spawn before its deadline. The node might exit, and the process might still start.
  if (step_.what == step::spawning) return run_->stuck_at;
  return std::min(
      {effects_.actions->stuck_at(action_timeout()), start_deadline_, run_ ? run_->stuck_at : instant_never});
}

std::optional<result<void>> server::readiness_verdict() const {
  if (!desired_plan_) return may_start();
  if (restarts_.is_disabled_by_administrator() || shared_.drained_at) return result<void>{};
  if (held_plan_) return result<void>{fail(errc::unavailable, "{}", install_failure())};
  if (readiness_.has_failed() || state() == server_state::activation_timed_out) return health_.failure_verdict();
  if (auto allowed = may_start(); !allowed) return allowed;
  if (!run_ && !is_start_requested_) {
    return result<void>{fail(errc::unavailable, "{}",
                             installer_.has_failed()
                                 ? installer_.failure()
                                 : "the process exited before it was ready; see `muster servers logs`")};
  }
  if (!is_active() || shared_.now < *run_->activation_time + server_start_period) return std::nullopt;
  return health_.check_verdict(*run_);
}

protocol::server_status server::status() const {
  const auto pid = run_ ? run_->pid : 0;
  protocol::server_status snapshot{.id = effects_.id, .state = state(), .pid = pid, .is_enabled = is_enabled()};
  if (!desired_plan_) {
    snapshot.state = is_idle() ? server_state::destroyed : server_state::destroying;
    return snapshot;
  }
  snapshot.condition = {.started_at_ms = history_.started_at_ms,
                        .starts = history_.starts,
                        .install_failure = held_plan_ ? install_failure() : installer_.reported_failure(),
                        .is_withdrawn = readiness_.is_withdrawn()};
  if (step_.what == step::installing && is_stuck()) snapshot.condition.install_failure = stuck_text;
  health_.describe(run_, snapshot);
  if (run_ && !history_.start_warning.empty()) {
    snapshot.warning.text.append(snapshot.warning.text.empty() ? "" : "; ").append(history_.start_warning);
  }
  if (auto& text = snapshot.warning.text; run_ && run_->is_outdated(*desired_plan_)) {
    text = fmt::format("{}{}{}", protocol::outdated_warning, text.empty() ? "" : "; ", text);
  }
  snapshot.ends = history_.ends;
  snapshot.port = {history_.last_start.port, history_.last_start.more_ports};
  // While a report may lack adapters, make the replicas ask this node for them, as they do for a start on demand.
  snapshot.starts_on_demand = (starts_on_demand() || batches_reports()) && !shared_.is_stopping;
  snapshot.activation_timeout = activation_timeout();
  snapshot.deactivation_timeout =
      pid != 0 ? run_->deactivation_timeout : timeout_or_default(desired_plan_->deactivation_timeout_s);
  for (const auto& [id, proxy] : adapters()) snapshot.adapters.push_back({id, proxy});
  return snapshot;
}

std::string server::install_failure() const {
  return held_plan_ ? "the update is postponed because the node's disk is failing; the server keeps its previous "
                      "descriptor until the disk works again"
                    : installer_.failure();
}

bool server::is_settled() const noexcept {
  if (run_ && (run_->needs_restart || !run_->delivery.tickets.empty())) return false;
  if (state() == server_state::activating && run_->lacks_properties_of(desired_plan_)) return false;
  const bool changes_files = step_.what != step::none && step_.what != step::spawning;
  return installer_.has_begun(desired_plan_) && !changes_files && !installer_.has_data_to_erase();
}

bool server::is_idle() const noexcept {
  const bool host_is_busy = (step_.what != step::none && step_.what != step::mapping) || callers_.awaits_action();
  return !run_ && !host_is_busy && !installer_.has_data_to_erase();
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
  return is_start_requested_ || (has_mode(activation_mode::always) && !restarts_.is_delayed());
}

duration server::timeout_or_default(std::int32_t seconds) const noexcept {
  return seconds > 0 ? std::chrono::seconds{seconds} : shared_.settings.wait_time;
}

}  // namespace muster::grid::node
