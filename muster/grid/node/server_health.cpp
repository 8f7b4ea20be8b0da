// The failures of a server, and the checks that find out whether it hangs.

#include <algorithm>

#include "muster/grid/node/server.hpp"

namespace muster::grid_node {
namespace {

using node_protocol::server_fault;

constexpr std::uint32_t crashes_in_a_row = 3;
/// Failures are forgiven when a process has been active twice as long as the last one ran, within these bounds.
constexpr duration probation_min = std::chrono::seconds{10};
constexpr duration probation_max = std::chrono::minutes{10};
/// A server whose check cannot be run keeps its last result for so long.
constexpr duration unchecked_time_max = std::chrono::minutes{1};

}  // namespace

// --- Failures ---

void server::judge_end(const process_ended& ended) {
  if (must_stop()) {
    if (activation_time_ && ended.has_exited_with_0 && condition_.check_failure.empty()) forgive_failures();
    return;
  }
  // Callers who wait for a woken program would start it again and again.
  const bool has_never_passed = traits_.wakes_by_name && has_binding_check() && !checking_.has_passed;
  const bool is_early = !activation_time_ || has_never_passed ||
                        (has_mode(descriptor::activation_mode::always) && ending_->time - start_time_ < start_period);
  if (ended.has_failed || (!ending_->was_expected && (is_early || !ended.has_exited_with_0))) {
    record_failure("it ended with " + ended.cause, ending_->time);
    if (has_never_passed) condition_.fault = server_fault::fails_to_start;  // however long it has run
  } else {
    forgive_failures();
  }
}

void server::record_failure(std::string cause, instant time) {
  const duration uptime = time - start_time_;
  probation_ = activation_time_ ? std::clamp(2 * uptime, probation_min, probation_max) : duration{};
  ++failure_count_;
  has_failed_in_proof_ = true;
  if (!activation_time_ || uptime < start_period) {
    condition_.fault = server_fault::fails_to_start;
  } else if (failure_count_ >= crashes_in_a_row || disabled_until_) {
    condition_.fault = server_fault::keeps_crashing;
  }
  // The output of the same failure stays until the new one is read, so that the problem's message does not flicker.
  auto& last = condition_.last_failure;
  if (last.cause != cause) last.output.clear();
  last.cause = std::move(cause);
  last.time_ms = shared_.wall_clock_ms();
  const bool has_account = step_ != step::mapping && install_failure_.empty();
  const bool has_output = pid_ != 0 && mapped_plan_ && !descriptor::properties_of(*mapped_plan_)("Ice.StdErr").empty();
  output_ticket_ =
      has_account && has_output ? call_remote(read_error_output{mapped_plan_, last_start_.error_offset}) : 0;
}

void server::forgive_failures() {
  failure_count_ = 0;
  condition_.fault = server_fault::none;
}

instant server::forgiveness_time() const noexcept {
  return state_ == state::active && failure_count_ != 0 ? *activation_time_ + probation_ : instant_never;
}

// --- Checks ---

void server::configure_check() {
  const descriptor::server_plan none;
  const auto value_of = descriptor::properties_of(desired_plan_ ? *desired_plan_ : none);
  traits_ = descriptor::read_program_traits(value_of);
  set_service(std::string{value_of("Muster.Service.Name")});
  // The master has validated the properties. An older master has not, and then the server has no check.
  auto check = descriptor::read_server_check(value_of, last_start_.port).value_or(std::nullopt);
  is_check_implied_ = !check && !traits_.uses_ice && traits_.has_chosen_port && value_of("Muster.Check.Implied") != "0";
  if (is_check_implied_) {
    const auto with_check = [&](const std::string& name) {
      return name == "Muster.Check" ? "tcp:{port}" : value_of(name);
    };
    check = descriptor::read_server_check(with_check, last_start_.port).value_or(std::nullopt);
  }
  if (check == check_) return;
  check_ = std::move(check);
  checking_ = {};
  condition_.check_failure.clear();
}

void server::set_service(std::string name) {
  for (auto* by_service : {&shared_.listeners, &shared_.reachable_listeners}) {
    const auto former = by_service->find(service_);
    if (name == service_ || former == by_service->end()) continue;
    former->second.erase(id_);
    if (former->second.empty()) by_service->erase(former);
  }
  service_ = std::move(name);
}

instant server::next_check_time() const noexcept {
  return check_ && state_ == state::active && checking_.tickets.empty() ? checking_.due_at : instant_never;
}

bool server::is_warming_up() const noexcept {
  return !checking_.has_passed && shared_.now < *activation_time_ + check_->grace;
}

std::optional<duration> server::warm_up_pause() const noexcept {
  // Only a check shows when a program without Ice is ready, and callers may be waiting for one that they have woken.
  if (!is_warming_up() || (traits_.uses_ice && !traits_.wakes_by_name)) return std::nullopt;
  constexpr duration resolvers_patience = std::chrono::seconds{5};
  constexpr duration pause_min = std::chrono::milliseconds{5};
  const duration age = shared_.now - *activation_time_;
  if (traits_.wakes_by_name && age < resolvers_patience) return pause_min;
  return std::min(pause_min + age / 10, check_->interval);
}

void server::begin_check() {
  checking_.due_at = shared_.now + check_->interval;
  if (check_->protocol != descriptor::check_protocol::ice) {
    checking_.tickets.insert(call_remote(describe_port_check()));
    return;
  }
  // Each adapter may have its own thread pool.
  for (const auto& [id, proxy] : adapters_) checking_.tickets.insert(call_remote(ping_adapter{proxy, check_->timeout}));
  if (!process_.is_null()) checking_.tickets.insert(call_remote(ping_adapter{process_, check_->timeout}));
  if (checking_.tickets.empty()) finish_check({});  // there is nothing to ping
}

bool server::checks_listed_port() const {
  if (traits_.has_chosen_port) return check_->port == last_start_.port;
  return std::to_string(check_->port) == descriptor::properties_of(*desired_plan_)("Muster.Service.Port");
}

check_port server::describe_port_check() const {
  check_port call{*check_, /*wants_warning=*/!checking_.has_passed};
  if (checks_listed_port()) call.listed_address = descriptor::properties_of(*desired_plan_)("Muster.Service.Address");
  // Otherwise an update that listens only on loopback would replace all copies that serve.
  call.must_listen_there = shared_.reachable_listeners.contains(service_);
  return call;
}

node_protocol::check_warning server::current_warning() const {
  if (state_ != state::active || !check_ || has_binding_check()) return checking_.warning;
  return {
      fmt::format("it has not listened on $PORT ({}) yet, so it passes as a worker; give --port if it has a port of "
                  "its own, or --check none if it needs none",
                  last_start_.port)};
}

void server::note_passed_check(const std::string& warning) {
  checking_.failure_count = 0;
  if (!std::exchange(checking_.has_passed, true) && !traits_.uses_ice && checks_listed_port()) {
    shared_.listeners[service_].insert(id_);
    if (warning.empty()) shared_.reachable_listeners[service_].insert(id_);
  }
  if (!std::exchange(condition_.check_failure, {}).empty()) log(severity::info, "server_check_passed");
  if (warning.empty()) return;
  checking_.warning.text = warning;
  log(severity::warning, "server_check_doubtful").with("message", warning);
}

/// A node that lacks files or memory has learnt nothing about its server, so it restarts none.
void server::note_own_failure(const error& cause) {
  if (!checking_.unchecked_since) {
    checking_.unchecked_since = shared_.now;
    log(severity::warning, "check_not_run").with("message", cause.message);
  }
  if (shared_.now - *checking_.unchecked_since >= unchecked_time_max && has_binding_check()) {
    condition_.check_failure = "its node cannot run the check: " + cause.message;
  }
}

void server::finish_check(const call_done& done) {
  if (done.failure && done.failure->code == errc::limit_exceeded) return note_own_failure(*done.failure);
  checking_.unchecked_since.reset();
  if (done.failure) checking_.failure = done.failure->message;
  if (!checking_.tickets.empty() || state_ != state::active) return;
  const auto failure = std::exchange(checking_.failure, std::nullopt);
  if (!failure) return note_passed_check(done.text);
  ++checking_.failure_count;
  if (const auto pause = warm_up_pause()) {
    checking_.due_at = std::min(shared_.now + *pause, *activation_time_ + check_->grace);
    return;
  }
  if (checking_.failure_count < check_->failures || !has_binding_check()) return;
  if (std::exchange(condition_.check_failure, *failure).empty()) {
    log(severity::warning, "server_check_failed").with("message", *failure);
  }
  // A disabled server could not start again.
  if (!check_->restarts || is_warming_up() || !is_enabled()) return;
  record_failure("it failed its check: " + *failure, shared_.now);
  // A process that hangs cannot shut down. But a program may only be busy, so a timeout that its owner has chosen
  // holds.
  if (traits_.uses_ice || running_plan_->deactivation_timeout_s <= 0) {
    deactivation_timeout_ = std::min(deactivation_timeout_, check_->timeout);
  }
  is_outdated_ = is_start_requested_ = true;
}

}  // namespace muster::grid_node
