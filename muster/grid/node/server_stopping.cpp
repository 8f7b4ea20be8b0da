// The end of a server's process, and of its leftovers (host.hpp).

#include <algorithm>
#include <utility>

#include "muster/base/duration_text.hpp"
#include "muster/grid/node/server.hpp"

namespace muster::grid_node {
namespace {

/// The restart delay goes back to its first value if a process has run this long, or this long and exits with 0.
constexpr duration stable_uptime = std::chrono::seconds{10};
constexpr duration successful_uptime = std::chrono::seconds{1};
/// How long after the end of a process its registrations may still arrive. A replica holds back a registration while it
/// cannot reach the node, but for less than this time.
constexpr duration registration_delay_max = std::chrono::seconds{10};

/// How long leftovers may take to end by themselves. A helper may have to write the server's last output, and a start
/// script may clean up.
constexpr duration helper_grace = std::chrono::milliseconds{200};
constexpr duration script_grace = std::chrono::seconds{5};
/// A server that has died is wanted again soon, so its leftovers get less time.
constexpr duration script_grace_after_death = std::chrono::seconds{2};
constexpr duration kill_delay_after_death = std::chrono::seconds{4};

/// The callers of a program without Ice may not try another instance, so their proxies must first drop it.
constexpr duration withdrawal_time = std::chrono::seconds{1};
constexpr duration daemonising_time_max = std::chrono::seconds{5};

bool uses_ice(const descriptor::server_plan& plan) {
  return descriptor::read_program_traits(descriptor::properties_of(plan)).uses_ice;
}

}  // namespace

void server::stop_if_due() {
  if (must_stop() && std::exchange(is_stopping_itself_, false)) ask_process_to_end();
  if (!must_stop() || !is_running() || step_ == step::spawning) return;
  // Callers that still wait for the activation get a new process after the stop.
  if (!start_waiters_.empty()) is_start_requested_ = true;
  // A server that is still starting gets time to register its process object, so that the node can shut it down through
  // that object.
  const auto delay = stop_delay();
  if (state_ == state::activating && running_plan_->registers_process && process_.is_null()) {
    ask_to_end_at_ = std::min(deadline_, shared_.now + deactivation_timeout_ / 2);
  } else if (delay != duration{}) {
    ask_to_end_at_ = shared_.now + delay;
  } else {
    ask_process_to_end();
  }
  begin_deactivation();
  deadline_ += delay;
}

duration server::stop_delay() const {
  if (state_ != state::active || condition_.is_withdrawn || shared_.drained_at) return {};
  const bool has_service = !descriptor::properties_of(*running_plan_)("Muster.Service.Name").empty();
  return has_service && !uses_ice(*running_plan_) && condition_.check_failure.empty() ? withdrawal_time : duration{};
}

void server::handle(const process_replaced& replaced) {
  pid_ = replaced.pid;
  if (!running_plan_ || uses_ice(*running_plan_) || std::exchange(has_daemonised_, true)) return;
  const duration uptime = shared_.now - start_time_;
  // A launcher may wait until its daemon serves, and so end after the check has first passed.
  const bool may_still_start = check_ && !is_check_implied_ && (!checking_.has_passed || uptime < check_->grace);
  if (uptime < daemonising_time_max || may_still_start || !is_running()) return;
  log(severity::warning, "server_left_over")
      .with("pid", pid_)
      .with("message", "the program has ended, so the processes that it has left are stopped");
  is_outdated_ = true;
}

void server::begin_deactivation() {
  adapters_.clear();
  deadline_ = shared_.now + deactivation_timeout_;
  set_state(state::deactivating);
}

void server::ask_process_to_end() {
  ask_to_end_at_ = instant_never;
  if (process_.is_null()) {
    send_stop_signal(signal_scope::server);
  } else {
    shutdown_ticket_ = call_remote(shut_down_process{process_, deactivation_timeout_});
  }
}

void server::send_stop_signal(signal_scope scope) {
  const auto chosen = running_plan_ ? descriptor::properties_of(*running_plan_)("Muster.StopSignal") : "";
  send_to_host(signal_process{descriptor::read_stop_signal(chosen).value_or("SIGTERM"), scope, /*asks_to_end=*/true});
}

void server::kill_processes() {
  log(severity::warning, "server_killed")
      .with("pid", pid_)
      .with("message", ending_ ? "other processes of the server did not end after it"
                               : "the server did not stop within " + to_duration_text(deactivation_timeout_));
  send_to_host(signal_process{"SIGKILL"});
}

void server::handle(const process_ended& ended) {
  if (!ending_) {
    ending_ = {.was_expected = state_ == state::deactivating, .time = shared_.now};
    if (!ending_->was_expected) {
      fail_start({errc::unavailable, "the server terminated unexpectedly with " + ended.cause});
    }
  }
  if (ended.has_leftovers) return wait_for_leftovers();

  const bool is_expected = ending_->was_expected;
  log(is_expected && !ended.has_failed ? severity::info : severity::warning, "server_ended")
      .with("pid", pid_)
      .with("cause", ended.cause);
  // Registrations from the ended process may still arrive, so refuse them for a while. The exception is a process that
  // exited successfully without being asked to: it may have told a service manager to start the real server.
  late_registrations_until_ = shared_.now + (is_expected || ended.has_failed ? registration_delay_max : duration{});
  if (ended.has_failed) disable_after_failure();
  if (running_plan_) judge_end(ended);
  if (ending_->time - start_time_ >= (ended.has_exited_with_0 ? successful_uptime : stable_uptime)) {
    restart_backoff_.reset();
  }
  become_inactive();
}

void server::wait_for_leftovers() {
  if (state_ != state::deactivating) begin_deactivation();
  if (!must_stop()) deadline_ = std::min(deadline_, shared_.now + kill_delay_after_death);
  ending_->terminate_helpers_at = shared_.now + helper_grace;
  ending_->terminate_all_at = shared_.now + (must_stop() ? script_grace : script_grace_after_death);
  is_stopping_itself_ = false;
  ask_to_end_at_ = instant_never;
}

void server::handle_leftover_deadlines() {
  const auto terminate_if_due = [&](instant& time, signal_scope scope) {
    if (shared_.now < time) return;
    time = instant_never;
    send_stop_signal(scope);
  };
  terminate_if_due(ending_->terminate_helpers_at, signal_scope::helpers);
  terminate_if_due(ending_->terminate_all_at, signal_scope::all);
}

void server::become_inactive() {
  if (!stop_waiters_.empty()) restart_backoff_.reset();
  if (running_plan_ && !is_outdated_) delay_restart();
  if (const auto held = std::exchange(held_registration_, std::nullopt)) {
    shared_.answer(held->requester, fail(errc::not_found, "the process of server '{}' has ended", id_));
  }
  started_plan_ = running_plan_ = nullptr;
  is_outdated_ = is_stopping_itself_ = is_identified_ = repeats_delivery_ = may_lack_registration_ = false;
  has_daemonised_ = false;
  pid_ = 0;
  ending_.reset();
  process_ = {};
  adapters_.clear();
  delivery_tickets_.clear();
  undelivered_.clear();
  delivery_failure_.clear();
  shutdown_ticket_ = 0;
  checking_ = {};
  condition_.check_failure.clear();
  rival_exit_deadline_ = {};
  deadline_ = ask_to_end_at_ = instant_never;
  set_state(state::inactive);
  for (const auto& requester : std::exchange(stop_waiters_, {})) shared_.answer(requester, {});
}

}  // namespace muster::grid_node
