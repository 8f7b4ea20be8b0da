#include "muster/grid/node/server/server_health.hpp"

#include <algorithm>
#include <charconv>

#include "muster/grid/catalog/descriptor/service_properties.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"

namespace muster::grid::node {
namespace {

using protocol::server_fault;

constexpr std::uint32_t crashes_in_a_row = 3;
/// A server with this many unwanted exits within `exit_window` keeps crashing, even if some or all of them were clean.
constexpr std::size_t exits_per_window = 5;
constexpr duration exit_window = std::chrono::minutes{1};
/// Bounds for how long a process must stay active before the failure count is reset. Within them, that time is twice
/// the uptime of the last failed process.
constexpr duration probation_min = std::chrono::seconds{10};
constexpr duration probation_max = std::chrono::minutes{10};
/// How long a server keeps its last health status while the node cannot run its check.
constexpr duration unchecked_time_max = std::chrono::minutes{1};
/// Bounds for the pause between two tests of a port whose server has no check. The pause grows with the process's age.
constexpr duration probe_pause_min = std::chrono::milliseconds{100};
constexpr duration probe_pause_max = std::chrono::seconds{5};
constexpr duration output_wait_max = std::chrono::seconds{2};

}  // namespace

void server_health::advance(process_run& run) {
  if (!run.is_active()) return;
  if (effects_.now() >= *run.activation_time + probation_) reset_failure_count();
  if (effects_.now() >= next_check_at(run)) begin_check(run);
}

instant server_health::next_deadline(const process_run& run) const noexcept {
  if (!run.is_active()) return instant_never;
  return std::min(failure_count_ != 0 ? *run.activation_time + probation_ : instant_never, next_check_at(run));
}

void server_health::describe(const std::optional<process_run>& run, protocol::server_status& out) const {
  out.condition.fault = fault_;
  out.condition.last_failure = last_failure_;
  out.condition.awaits_check = has_binding_check() && !(run && run->checks.has_passed);
  if (!run) return;
  out.condition.check_failure = run->checks.failure;
  out.warning = run->checks.warning;
  if (!run->is_active() || !check_ || has_binding_check()) return;
  out.warning.text = fmt::format(
      "it has not listened on $PORT ({}) yet, so it is assumed to be a worker and counts as passing; give --port if "
      "the program listens on a fixed port, or --check none if it needs no port",
      listed_.number);
}

// --- Failures ---

bool server_health::judge_end(const process_run& run, const process_ended& ended, bool must_stop) {
  if (must_stop) {
    if (run.activation_time && ended.has_exited_with_0 && run.checks.failure.empty()) reset_failure_count();
    return false;
  }
  const bool runs_always = plan_ && plan_->activation == catalog::descriptor::activation_mode::always;
  const bool is_early =
      !run.activation_time || is_unready_on_demand(run) || (runs_always && run.uptime() < server_start_period);
  if (ended.has_failed || (!run.end->was_expected && (is_early || !ended.has_exited_with_0))) return true;
  reset_failure_count();
  return false;
}

void server_health::note_unwanted_exit() {
  if (recent_exits_.size() == exits_per_window) recent_exits_.erase(recent_exits_.begin());
  recent_exits_.push_back(effects_.now());
}

bool server_health::exits_too_often() const noexcept {
  return recent_exits_.size() == exits_per_window && effects_.now() - recent_exits_.front() <= exit_window;
}

void server_health::record_failure(const process_run& run, std::string cause, std::uint64_t output_ticket,
                                   bool is_disabled) {
  probation_ = run.activation_time ? std::clamp(2 * run.uptime(), probation_min, probation_max) : duration{};
  ++failure_count_;
  if (!run.activation_time || run.uptime() < server_start_period || (run.end && is_unready_on_demand(run))) {
    fault_ = server_fault::fails_to_start;
  } else if (failure_count_ >= crashes_in_a_row || is_disabled || exits_too_often()) {
    fault_ = server_fault::keeps_crashing;
  }
  // If the cause is unchanged, keep the old output until the new output is read, so that the problem does not flicker.
  if (last_failure_.cause != cause) last_failure_.output.clear();
  last_failure_.cause = std::move(cause);
  last_failure_.time_ms = effects_.shared.wall_clock_ms();
  // An earlier read may still hang. Then keep its deadline, or a server that keeps crashing would get no verdict.
  if (std::exchange(output_ticket_, output_ticket) == 0) output_due_at_ = effects_.now() + output_wait_max;
}

void server_health::take_error_output(const call_done& done) {
  if (done.ticket != output_ticket_) return;
  last_failure_.output = done.text;
  output_ticket_ = 0;
}

void server_health::forget_failures() noexcept {
  recent_exits_.clear();
  reset_failure_count();
}

void server_health::reset_failure_count() noexcept {
  failure_count_ = 0;
  fault_ = server_fault::none;
}

std::optional<result<void>> server_health::failure_verdict() const {
  if (effects_.now() < output_deadline()) return std::nullopt;
  return result<void>{fail(errc::unavailable, "{}", last_failure_.cause)};
}

// --- Checks ---

bool server_health::configure(shared_plan plan, const start_facts& start) {
  plan_ = std::move(plan);
  const catalog::descriptor::server_plan none;
  const auto value_of = catalog::descriptor::properties_of(plan_ ? *plan_ : none);
  traits_ = catalog::descriptor::read_program_traits(value_of);
  listed_ = {traits_.has_chosen_port ? start.port : std::uint16_t{0}, start.more_ports};
  const auto fixed_port = value_of("Muster.Service.Port");
  std::from_chars(fixed_port.begin(), fixed_port.end(), listed_.number);
  set_service(std::string{value_of("Muster.Service.Name")});
  // The master validates these properties. If an older master has let invalid ones through, the server has no check.
  auto check = catalog::descriptor::read_server_check(value_of, start.port, start.more_ports).value_or(std::nullopt);
  is_unchecked_ = catalog::descriptor::is_unchecked(value_of);
  is_check_implied_ = !check && !traits_.uses_ice && traits_.has_chosen_port && !is_unchecked_;
  if (is_check_implied_) {
    const auto with_check = [&](const std::string& name) {
      return name == "Muster.Check" ? "tcp:{port}" : value_of(name);
    };
    check = catalog::descriptor::read_server_check(with_check, start.port).value_or(std::nullopt);
  }
  return std::exchange(check_, check) != check;
}

void server_health::set_service(std::string name) {
  for (auto* by_service : {&effects_.shared.listeners, &effects_.shared.reachable_listeners}) {
    const auto former = by_service->find(service_);
    if (name == service_ || former == by_service->end()) continue;
    former->second.erase(effects_.id);
    if (former->second.empty()) by_service->erase(former);
  }
  service_ = std::move(name);
}

std::optional<duration> server_health::warm_up_pause(const process_run& run) const noexcept {
  // Check more often if only the check shows readiness (a non-Ice program), or if callers wait for an on-demand start.
  if (!is_warming_up(run) || (traits_.uses_ice && !traits_.wakes_by_name)) return std::nullopt;
  constexpr duration dns_client_timeout = std::chrono::seconds{5};
  constexpr duration pause_min = std::chrono::milliseconds{5};
  const duration age = effects_.now() - *run.activation_time;
  if (traits_.wakes_by_name && age < dns_client_timeout) return pause_min;
  return std::min(pause_min + age / 10, check_->interval);
}

bool server_health::checks_listed_port() const {
  const auto is_checked = [this](const auto& named) { return named.second == check_->port; };
  return check_ && listed_.number != 0 &&
         (check_->port == listed_.number || std::ranges::any_of(listed_.named, is_checked));
}

check_port server_health::begin_probe(process_run& run) const {
  check_port call{.check = std::nullopt, .wants_warning = true, .listed_ports = listed_};
  if (listed_.number == 0) return call;
  call.listed_address = catalog::descriptor::properties_of(*plan_)("Muster.Service.Address");
  call.bound_address = run.checks.probed_address = effects_.shared.bound_address;
  return call;
}

void server_health::begin_check(process_run& run) {
  auto& checks = run.checks;
  const duration probe_pause =
      std::clamp((effects_.now() - *run.activation_time) / 2, probe_pause_min, probe_pause_max);
  checks.due_at = effects_.now() + (check_ ? check_->interval : probe_pause);
  if (check_ && check_->protocol != catalog::descriptor::check_protocol::ice) {
    const bool may_open_ports = !listed_.named.empty() && effects_.now() < *run.activation_time + check_->grace;
    const bool wants_warning = !checks.has_passed || (may_open_ports && checks.warning.text.empty()) ||
                               doubts_listed_port(run) || protocol::says_program_is_unreachable(checks.warning.text);
    auto call = wants_warning ? begin_probe(run) : check_port{};
    call.check = check_;
    // Once a copy of this service was reachable at its address in service discovery, new processes must be too.
    // Otherwise an update that listens only on loopback would replace all working copies.
    call.must_listen_there =
        !checks.has_passed && checks_listed_port() && effects_.shared.reachable_listeners.contains(service_);
    checks.tickets.insert(effects_.call_remote(std::move(call)));
    return;
  }
  if (doubts_listed_port(run)) checks.probe_ticket = effects_.call_remote(begin_probe(run));
  if (!check_) return;
  const auto ping = [&](const catalog::encoded_proxy& proxy) {
    checks.tickets.insert(effects_.call_remote(ping_adapter{proxy, check_->timeout}));
  };
  // Ping every adapter, because each may have its own thread pool, which can hang separately.
  for (const auto& [id, proxy] : run.registered.adapters) ping(proxy);
  if (!run.registered.process.is_null()) ping(run.registered.process);
  if (checks.tickets.empty()) judge_check(run, {});  // there is nothing to ping
}

void server_health::note_passed_check(process_run::check_results& checks, const std::string& warning) {
  checks.failure_count = 0;
  if (!std::exchange(checks.has_passed, true) && !traits_.uses_ice && checks_listed_port()) {
    effects_.shared.listeners[service_].insert(effects_.id);
    if (warning.empty() && !checks.probed_address.empty()) {
      effects_.shared.reachable_listeners[service_].insert(effects_.id);
    }
  }
  if (!std::exchange(checks.failure, {}).empty()) effects_.log(severity::info, "server_check_passed");
  if (check_->protocol != catalog::descriptor::check_protocol::ice) note_warning(checks, warning);
}

void server_health::note_warning(process_run::check_results& checks, std::string warning) {
  // The port is tested again until it answers, so only a warning about it ends before the process does.
  if (warning.empty() && !protocol::says_program_is_unreachable(checks.warning.text)) return;
  if (protocol::says_program_is_unreachable(warning)) {
    checks.probed_address.clear();
    // A port that answers nowhere, and that no check calls, may be for UDP or may open later.
    if (!checks_listed_port() && protocol::listening_address_in(warning).empty()) warning.clear();
  }
  if (std::exchange(checks.warning.text, warning) == warning || warning.empty()) return;
  effects_.log(severity::warning, "server_check_doubtful").with("message", warning);
}

bool server_health::finish_check(process_run& run, const call_done& done) {
  if (done.ticket == run.checks.probe_ticket) note_warning(run.checks, done.text);
  if (run.checks.tickets.erase(done.ticket) == 0) return false;
  if (done.failure) run.checks.probed_address.clear();
  if (!done.failure || done.failure->code != errc::limit_exceeded) return judge_check(run, done);
  // The node is out of file descriptors or memory. That says nothing about the server, so do not restart it.
  if (!run.checks.unchecked_since) {
    run.checks.unchecked_since = effects_.now();
    effects_.log(severity::warning, "check_not_run")
        .with("message", "the node cannot run the server's check: " + done.failure->message +
                             "; check the node's memory and its limit of open files");
  }
  if (effects_.now() - *run.checks.unchecked_since >= unchecked_time_max && has_binding_check()) {
    run.checks.failure = "its node cannot run the check: " + done.failure->message;
  }
  return false;
}

bool server_health::judge_check(process_run& run, const call_done& done) {
  auto& checks = run.checks;
  checks.unchecked_since.reset();
  if (done.failure) checks.call_failure = done.failure->message;
  if (!checks.tickets.empty() || !run.is_active()) return false;
  const auto failure = std::exchange(checks.call_failure, std::nullopt);
  if (!failure) {
    note_passed_check(checks, done.text);
    return false;
  }
  ++checks.failure_count;
  const auto pause = warm_up_pause(run);
  if (pause) checks.due_at = std::min(effects_.now() + *pause, *run.activation_time + check_->grace);
  if (pause || checks.failure_count < check_->failures || !has_binding_check()) return false;
  if (std::exchange(checks.failure, *failure).empty()) {
    effects_.log(severity::warning, "server_check_failed")
        .with("message", "the server fails its health check: " + *failure);
  }
  return check_->restarts && !is_warming_up(run);
}

duration server_health::stop_timeout_of_failed(const process_run& run) const {
  // A hung process cannot shut down, so shorten the timeout. But a non-Ice program may only be busy, so it keeps an
  // explicitly configured timeout.
  const bool is_chosen = !traits_.uses_ice && run.running_plan->deactivation_timeout_s > 0;
  return is_chosen ? run.deactivation_timeout : std::min(run.deactivation_timeout, check_->timeout);
}

std::optional<result<void>> server_health::check_verdict(const process_run& run) const {
  if (!has_binding_check() || (run.checks.has_passed && run.checks.failure_count == 0)) return result<void>{};
  if (run.checks.failure.empty() || is_warming_up(run)) return std::nullopt;
  return result<void>{fail(errc::unavailable, "it fails its check: {}", run.checks.failure)};
}

}  // namespace muster::grid::node
