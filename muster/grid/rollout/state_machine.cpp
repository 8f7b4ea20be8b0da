#include "muster/grid/rollout/state_machine.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "muster/base/invariant.hpp"
#include "muster/base/shell_word.hpp"
#include "muster/grid/node/protocol/condition.hpp"

namespace muster::grid::rollout {
namespace {

/// How long a resumed rollout waits for nodes that are down. The former master's machine may only be rebooting.
constexpr duration node_return_time = std::chrono::seconds{15};
/// How long a rollout waits for nodes or instances that it needs to keep a service available.
constexpr duration node_return_time_max = std::chrono::minutes{5};
/// A node reports a failing disk within this time.
constexpr duration disk_report_time = node::protocol::disk_timeout + std::chrono::seconds{6};
/// How often the rollout rechecks the health of the other servers while a server is out of load balancing. Checking
/// after each change of the grid would slow a busy master.
constexpr duration withdrawal_watch_interval = std::chrono::milliseconds{200};
constexpr std::size_t failures_per_step_max = 4;
/// These errors mean that a change was rejected because of the master's state, not because of its content.
constexpr std::array transient_errors{errc::not_master,     errc::unavailable,  errc::outcome_unknown, errc::timed_out,
                                      errc::limit_exceeded, errc::storage_full, errc::io_error};

}  // namespace

state_machine::state_machine(record progress, scope changes, const grid_view& grid)
    : record_{std::move(progress)}, changes_{std::move(changes)}, grid_{grid}, direction_{stored_direction(record_)} {}

// --- Inputs ---

void state_machine::begin() { request(phase::between_steps, {action::store_progress}); }

void state_machine::resume() {
  withdrawn_ = changes_.removed;
  // The stored rollouts of earlier releases do not record postponed tests. So assume that a server was disabled and not
  // tested if it had no process before its step, unless the update has added it.
  for (std::size_t index = 0; index < record_.switched && is_updating(); ++index) {
    auto& step = record_.steps[index];
    if (step.stopped_pid == 0 && !changes_.added.contains(step.server)) step.postpone_test();
  }
  request(phase::pinging, {.what = action::ping_nodes, .subjects = nodes_of(record_, grid_)});
}

void state_machine::handle_request(goal wanted, const std::string& user) {
  has_operator_ = true;
  if (allows_down(wanted)) record_.allows_down_nodes = true;
  if (!undoes(wanted) || is_ending()) return;
  record_.is_undo_asked = true;
  if (direction_ == direction::back) return;
  turn_back(fmt::format("'{}' cancelled the rollout", user));
  // Start the undo now instead of waiting for the end of these phases, which can take minutes.
  if (phase_ == phase::awaiting_ready || phase_ == phase::observing || phase_ == phase::awaiting_spare) advance();
}

void state_machine::handle_outcome(std::uint64_t ticket, const result<void>& outcome) {
  if (ticket == ticket_) conclude_phase(outcome);
}

void state_machine::handle_refusal(std::uint64_t ticket, const error& cause, const record* stored) {
  if (ticket != ticket_) return;
  if (phase_ == phase::interrupting) return abandon(cause_);
  if (stored == nullptr || std::ranges::count(transient_errors, cause.code) != 0) return abandon(cause);
  record_ = *stored;
  direction_ = stored_direction(record_);
  interrupt(cause);
}

void state_machine::abandon(const error& cause) {
  if (!outcome_) end({fail(cause), fail(cause), /*is_unfinished=*/true});
}

// --- Phases ---

std::optional<effect> state_machine::poll_effect(instant now) {
  while (is_wait_over(now)) conclude_phase({});
  check_invariants();
  return std::exchange(effect_, std::nullopt);
}

void state_machine::await(phase next) {
  phase_ = next;
  ++ticket_;
  effect_.reset();
  deadline_.reset();
  wait_reason_.clear();
}

void state_machine::request(phase next, effect wanted) {
  await(next);
  wanted.ticket = ticket_;
  if (stores_change(wanted.what)) {
    if (record_.is_restart()) wanted.what = action::store_record;
    wanted.progress = std::make_shared<const record>(record_);
    stored_step_count_ = record_.steps.size();
    last_stored_direction_ = direction_;
  }
  effect_ = std::move(wanted);
}

bool state_machine::is_wait_over(instant now) {
  const auto has_waited = [&](duration limit) { return now >= deadline_.emplace(deadline_.value_or(now + limit)); };
  const auto is_down = [&](const std::string& node) { return grid_.node(node) == node_state::down; };
  switch (phase_) {
    case phase::awaiting_nodes:
      return has_operator_ || has_waited(node_return_time) || std::ranges::none_of(nodes_of(record_, grid_), is_down);
    case phase::awaiting_safety:
      // The record may lack a postponed test (see `resume`), so assume that the disabled servers were not tested.
      for (std::size_t index = 0; index < record_.switched; ++index) postpone_test_if_disabled(index);
      if (has_waited(node_return_time_max) || is_doubtful() || is_safe_to_resume(record_, changes_, grid_)) return true;
      note_wait_reason(predict_blocker(record_, changes_, grid_));
      return false;
    case phase::awaiting_spare:
      if (has_waited(node_return_time_max) || has_setback() || !must_wait_for_spare()) return true;
      note_wait_reason(find_next_blocker());
      return false;
    case phase::awaiting_turn_to_repeat:
    case phase::awaiting_turn:
      return has_turned() ||
             (!grid_.is_busy(step_.application) && grid_.node(grid_.server(step_.server).node) != node_state::awaited);
    case phase::observing:
      // A drain cuts the stable time short, even if the node is resumed before that time has passed.
      postpone_test_if_disabled(step_.index);
      return false;
    case phase::awaiting_disk_report: return has_waited(disk_report_time) || may_leave_out(record_, step_.index, grid_);
    case phase::withdrawing:
    case phase::withdrawing_removed:
      // End the delay early if the rollout is undone or the other servers fail, because clients then need the withdrawn
      // servers back at once.
      if (has_turned()) return true;
      if (!has_waited(withdrawal_watch_interval)) return false;
      deadline_ = now + withdrawal_watch_interval;
      return !may_stop_withdrawn();
    default: return false;
  }
}

void state_machine::conclude_phase(const result<void>& outcome) {
  const effect restart{.what = action::restart, .subjects = {step_.server}};
  switch (phase_) {
    case phase::pinging: return await(phase::awaiting_nodes);
    case phase::awaiting_nodes: return await(phase::awaiting_safety);
    case phase::awaiting_safety: return decide_to_resume();
    case phase::reviewing: return repeat_open_step();
    case phase::awaiting_turn_to_repeat:
      if (has_turned() || may_leave_out(record_, step_.index, grid_)) return await_server_ready();
      if (grid_.server(step_.server).pid != record_.steps[step_.index].stopped_pid) return await_server_ready();
      if (!find_step_blocker(step_.server, record_, changes_, grid_)) return request(phase::restarting, restart);
      --record_.switched;
      withdrawn_.push_back(step_.server);
      return advance();

    case phase::between_steps: return advance();
    case phase::awaiting_turn: return check_server();
    case phase::awaiting_spare:
      if (has_setback() || !must_wait_for_spare()) return advance();
      return interrupt({errc::conflict, to_string(find_next_blocker().value())});
    case phase::checking: return conclude_check(outcome);
    case phase::awaiting_disk_report:
      if (!may_leave_out(record_, step_.index, grid_)) note_failure(step_.index, cause_.message);
      return advance();
    case phase::withdrawing: return may_stop_withdrawn() ? switch_server() : advance();
    case phase::switching:
      if (!outcome) return conclude_step(outcome);
      if (record_.is_restart()) return request(phase::restarting, restart);
      return has_turned() ? advance() : await_server_ready();
    case phase::restarting:
      if (outcome) return await_server_ready();
      // The node is being reloaded and has forgotten the request, so resume the rollout instead of failing the step.
      if (grid_.node(grid_.server(step_.server).node) == node_state::awaited) return resume();
      return request(phase::reading_output, {.what = action::read_output,
                                             .subjects = {step_.server},
                                             .message = step_.server + ": " + outcome.error().message});
    case phase::awaiting_ready:
      if (!outcome || direction_ == direction::back || record_.stable_time == duration{}) return conclude_step(outcome);
      return request(phase::observing,
                     {.what = action::observe, .subjects = {step_.server}, .time = record_.stable_time});
    case phase::observing: return conclude_step(outcome);
    case phase::reading_output:
      MUSTER_INVARIANT(!outcome, "the driver reports a server's output as a failure");
      note_failure(step_.index, outcome.error().message);
      // Roll the failed server back first, while the others are still serving.
      std::swap(record_.steps[step_.index], record_.steps[record_.switched - 1]);
      return advance();

    case phase::withdrawing_removed:
      return may_stop_withdrawn() ? request(phase::committing, {action::commit_target}) : advance();
    case phase::committing:
      // Ignore a failure if servers were skipped: a node with a failing disk reports that it has not installed them.
      return end(
          {record_.left_out.empty() ? outcome : result<void>{},
           fail(errc::conflict, "the rollout is already complete, so it cannot be undone; use `muster app rollback`")});
    case phase::storing_failures: return request(phase::dropping, {action::drop_target});
    case phase::dropping: return end_undone_update();
    case phase::ending_restart:
      return end({direction_ == direction::forward ? result<void>{} : fail(errc::conflict, "{}", record_.failure)});
    case phase::interrupting: return abandon(cause_);
    case phase::ended: return;
  }
}

void state_machine::note_wait_reason(const std::optional<blocker>& found) {
  const auto name = shell_word(record_.applications.front());
  const auto resume = fmt::format("`muster app resume {} --allow-down`", name);
  wait_reason_ = found ? to_string(*found, resume)
                       : "some of its servers are still starting, or are on nodes that are down; to skip those nodes "
                         "and accept a possible outage, run " +
                             resume;
  if (direction_ == direction::forward) wait_reason_ += fmt::format("; `muster app undo {}` cancels the rollout", name);
}

void state_machine::check_invariants() const {
  MUSTER_INVARIANT(record_.switched <= record_.steps.size(), "only servers with a step are switched");
  MUSTER_INVARIANT(direction_ == stored_direction(record_), "the next master must go in the same direction");
  if (is_step_running()) {
    const bool counts_as_switched = (step_.way == direction::forward) == has_step_switched();
    MUSTER_INVARIANT(record_.switched == step_.index + (counts_as_switched ? 1 : 0), "one step is open at a time");
    MUSTER_INVARIANT(record_.steps.at(step_.index).server == step_.server, "an open step keeps its server");
    MUSTER_INVARIANT(step_.way == direction::forward || (direction_ == direction::back && !record_.is_restart()),
                     "only an update goes back, and it never turns forward again");
  }
  MUSTER_INVARIANT(
      phase_ != phase::committing || (direction_ == direction::forward && record_.switched == record_.steps.size()),
      "an update is complete only if all of its servers have passed");
  MUSTER_INVARIANT(phase_ != phase::dropping || (record_.switched == 0 && withdrawn_.empty()),
                   "an update is undone only if all of its servers are back");
}

bool state_machine::is_step_running() const noexcept {
  return phase_ == phase::checking || phase_ == phase::withdrawing || has_step_switched();
}

bool state_machine::has_step_switched() const noexcept {
  return phase_ == phase::switching || phase_ == phase::restarting || phase_ == phase::awaiting_ready ||
         phase_ == phase::observing;
}

bool state_machine::is_server_out_of_service() const noexcept {
  return phase_ == phase::withdrawing || phase_ == phase::switching || phase_ == phase::restarting ||
         phase_ == phase::awaiting_ready;
}

bool state_machine::is_ending() const noexcept {
  return phase_ == phase::committing || phase_ == phase::dropping || phase_ == phase::ending_restart ||
         phase_ == phase::interrupting || phase_ == phase::ended;
}

bool state_machine::is_replacing_in(const std::string& application) const {
  return is_server_out_of_service() && step_.application == application;
}

disruption state_machine::pending_disruption() const {
  if (phase_ == phase::withdrawing_removed || phase_ == phase::committing) {
    return final_disruption(record_, changes_, grid_);
  }
  disruption out{disruption::kind::restart};
  // Count an updated server as unavailable during its observation period, because it may still fail and be rolled back.
  const bool is_readiness_unknown = phase_ == phase::observing && !record_.is_restart();
  if (is_server_out_of_service() || is_readiness_unknown) out.servers.insert(step_.server);
  for (std::size_t index = 0; index < record_.switched && is_updating(); ++index) {
    const auto& step = record_.steps[index];
    if (step.is_test_postponed() && !grid_.server(step.server).is_disabled) out.servers.insert(step.server);
  }
  if (!rolls_back_failure(record_)) return out;
  // A rollback after a failure stops all of its remaining servers, even the last instance of a service.
  for (std::size_t index = 0; index < record_.switched; ++index) out.servers.insert(record_.steps[index].server);
  return out;
}

std::optional<std::string> state_machine::server_bound_for(const std::string& node) const {
  if (!is_replacing_in(step_.application)) return std::nullopt;
  const auto server = grid_.server(step_.server);
  const auto& destination = step_.way == direction::forward ? server.target_node : server.previous_node;
  return destination == node ? std::optional{step_.server} : std::nullopt;
}

// --- Resuming ---

void state_machine::decide_to_resume() {
  if (is_doubtful()) {
    return interrupt({errc::conflict,
                      "the master has changed, and the previous master may have replaced more servers than this master "
                      "knows about"});
  }
  if (!is_safe_to_resume(record_, changes_, grid_)) {
    const auto found = predict_blocker(record_, changes_, grid_);
    return interrupt({errc::conflict,
                      found ? to_string(*found)
                            : "some nodes that the rollout needs are still down, or some servers are still starting"});
  }
  // After a failover, skip nodes that are down instead of failing, because the former master's node may be one of them.
  const bool may_omit_nodes = record_.was_taken_over || skips_down_nodes(record_);
  if (direction_ == direction::forward) (void)leave_out_down_nodes(record_, may_omit_nodes, grid_);
  // Wait until the nodes have applied the stored steps. Otherwise `awaiting_ready` could test the old process.
  request(phase::reviewing, {action::review_progress});
}

void state_machine::repeat_open_step() {
  for (std::size_t index = 0; index + 1 < record_.switched; ++index) {
    const auto server = grid_.server(record_.steps[index].server);
    if (server.is_reported) {
      found_ready_.emplace(record_.steps[index].server, server.is_faulty ? "" : server.last_failure_id);
    }
  }
  const auto way = record_.is_restart() ? direction::forward : direction_;
  if (record_.switched == (way == direction::back ? record_.steps.size() : 0)) return advance();
  open_step(way == direction::back ? record_.switched : record_.switched - 1, way);
  record_.is_restart() ? await(phase::awaiting_turn_to_repeat) : await_server_ready();
}

// --- Steps ---

void state_machine::advance() {
  const bool goes_forward = direction_ == direction::forward;
  if (const auto late = goes_forward ? find_late_failure() : std::nullopt) {
    open_step(late->index, direction::forward);
    return request(phase::reading_output,
                   {.what = action::read_output, .subjects = {step_.server}, .message = late->message});
  }
  const auto lost = goes_forward ? find_lost_spare(record_, changes_, grid_) : std::nullopt;
  if (lost && *lost >= record_.switched) {  // a needed node went down before its server was updated
    const auto& id = record_.steps[*lost].server;
    note_failure(*lost, fmt::format("node '{}' of server '{}' has gone down", grid_.server(id).target_node, id));
    return advance();
  }
  const auto due_test = find_due_test();
  if (!withdrawn_.empty() && (lost || due_test || !goes_forward || find_next_blocker())) {
    return request(phase::between_steps, {.what = action::reinstate, .subjects = std::exchange(withdrawn_, {})});
  }
  if (lost) return resume();
  if (due_test) {
    // Reopen the server's step. The open step is always the last of the switched ones.
    std::swap(record_.steps[*due_test], record_.steps[record_.switched - 1]);
    open_step(record_.switched - 1, direction::forward);
    return await_server_ready();
  }
  if (record_.is_restart() && !(goes_forward && has_next_step())) return end_restart();
  if (must_wait_for_spare()) {
    // Store the undo before waiting. Otherwise a new master would complete the update after a failover.
    if (last_stored_direction_ != direction_) return request(phase::between_steps, {action::store_progress});
    return await(phase::awaiting_spare);
  }
  if (has_next_step()) return begin_next_step();
  goes_forward ? complete_update() : request(phase::storing_failures, {action::store_progress});
}

void state_machine::begin_next_step() {
  // Prefer a step that causes no outage. It may fix an unavailable server, so that the last available one can stop
  // later.
  const auto index = find_possible_step().value_or(next_step());
  if (index != next_step()) std::swap(record_.steps[index], record_.steps[next_step()]);
  open_step(next_step(), direction_);
  await(phase::awaiting_turn);
}

bool state_machine::has_next_step() const noexcept {
  return record_.switched != (direction_ == direction::forward ? record_.steps.size() : 0);
}

std::size_t state_machine::next_step() const noexcept {
  return direction_ == direction::forward ? record_.switched : record_.switched - 1;
}

void state_machine::open_step(std::size_t index, direction way) {
  const auto& server = record_.steps.at(index).server;
  step_ = {index, way, server, grid_.server(server).application};
}

void state_machine::check_server() {
  if (has_turned()) return advance();
  if (step_.way == direction::forward && may_leave_out(record_, step_.index, grid_)) {
    leave_out(record_, step_.index);
    return advance();
  }
  const auto check = step_.way == direction::forward ? action::check_target : action::check_previous;
  request(phase::checking, {.what = check, .subjects = {step_.server}});
}

void state_machine::conclude_check(const result<void>& checked) {
  const bool is_forward = step_.way == direction::forward;
  // Handle a failed preflight check. A rollback ignores the failure if the server's node is down.
  if (!checked && (is_forward || grid_.node(grid_.server(step_.server).node) != node_state::down)) {
    cause_ = checked.error();
    const bool may_be_disk = cause_.code == errc::io_error || cause_.code == errc::outcome_unknown;
    if (is_forward && may_be_disk && skips_down_nodes(record_)) return await(phase::awaiting_disk_report);
    note_failure(step_.index, cause_.message);
    return is_forward ? advance() : interrupt({errc::conflict, cause_.message});
  }
  if (has_turned() || grid_.is_busy(step_.application) || find_due_test() || find_next_blocker()) return advance();
  if (!must_await_ready()) return switch_server();
  withdrawn_.push_back(step_.server);
  const auto delay = record_.steps[step_.index].failures.empty() ? record_.delay : duration{};
  request(phase::withdrawing, {.what = action::withdraw, .subjects = {step_.server}, .time = delay});
}

void state_machine::switch_server() {
  std::erase(withdrawn_, step_.server);
  record_.switched = step_.way == direction::forward ? step_.index + 1 : step_.index;
  record_.steps[step_.index].stopped_pid = grid_.server(step_.server).pid;
  request(phase::switching, {action::store_progress});
}

void state_machine::await_server_ready() {
  // An update restarts a server by changing its descriptor. That does nothing if the server has got this descriptor
  // earlier, without a restart.
  const auto server = grid_.server(step_.server);
  if (is_updating() && server.is_outdated && !server.is_disabled &&
      server.pid == record_.steps[step_.index].stopped_pid) {
    return request(phase::restarting, {.what = action::restart, .subjects = {step_.server}});
  }
  record_.steps[step_.index].begin_test();
  must_await_ready() ? request(phase::awaiting_ready, {.what = action::await_ready, .subjects = {step_.server}})
                     : conclude_step({});
}

void state_machine::conclude_step(const result<void>& verdict) {
  const auto server = grid_.server(step_.server);
  if (verdict) {
    if (server.is_reported) found_ready_.emplace(step_.server, server.last_failure_id);
    postpone_test_if_disabled(step_.index);
    return advance();
  }
  note_failure(step_.index, verdict.error().message);
  // Ignore a failed rollback step if the node is down: the server gets the previous descriptor when that node returns.
  if (step_.way == direction::back && grid_.node(server.node) != node_state::down) {
    // The server also fails with the previous descriptor. Interrupt the rollback, because it would stop more working
    // servers, unless an operator has asked for the undo.
    if (record_.switched != 0 && !record_.is_undo_asked) return interrupt(verdict.error());
    failure_on_way_back_ = verdict.error().message;
  }
  advance();
}

void state_machine::postpone_test_if_disabled(std::size_t index) {
  auto& step = record_.steps.at(index);
  if (is_updating() && grid_.server(step.server).is_disabled) step.postpone_test();
}

std::optional<std::size_t> state_machine::find_due_test() const {
  for (std::size_t index = 0; index < record_.switched && is_updating(); ++index) {
    if (!record_.steps[index].is_test_postponed()) continue;
    const auto server = grid_.server(record_.steps[index].server);
    if (server.is_reported && !server.is_disabled && grid_.node(server.node) == node_state::up) return index;
  }
  return std::nullopt;
}

// --- Failures ---

void state_machine::turn_back(const std::string& reason) {
  if (std::exchange(direction_, direction::back) == direction::back) return;
  record_.failure = reason.empty() ? "a step has failed" : reason;
}

void state_machine::note_failure(std::size_t index, const std::string& message) {
  auto& failures = record_.steps.at(index).failures;
  if (failures.size() == failures_per_step_max) failures.pop_back();
  failures.push_back(message);
  turn_back(message);
}

std::optional<state_machine::step_failure> state_machine::find_late_failure() const {
  for (std::size_t index = 0; index < record_.switched; ++index) {
    const auto ready = found_ready_.find(record_.steps[index].server);
    if (ready == found_ready_.end()) continue;
    const auto server = grid_.server(ready->first);
    const bool has_crashed = server.last_failure_id != ready->second && !server.last_failure.empty();
    const auto& cause = has_crashed ? server.last_failure : server.check_failure;
    if (cause.empty()) continue;
    return step_failure{index, fmt::format("server '{}' has failed after its update: {}", ready->first, cause)};
  }
  return std::nullopt;
}

bool state_machine::has_setback() const {
  return direction_ == direction::forward &&
         (find_late_failure() || find_due_test() || find_lost_spare(record_, changes_, grid_));
}

// --- Protecting a service's last instance ---

std::optional<blocker> state_machine::find_next_blocker() const {
  if (has_next_step()) return find_step_blocker(record_.steps[next_step()].server, record_, changes_, grid_);
  return direction_ == direction::forward ? find_final_blocker(record_, changes_, grid_) : std::nullopt;
}

std::optional<std::size_t> state_machine::find_possible_step() const {
  const bool goes_forward = direction_ == direction::forward;
  const auto count = goes_forward ? record_.steps.size() - record_.switched : record_.switched;
  for (std::size_t offset = 0; offset < count; ++offset) {
    const auto index = goes_forward ? next_step() + offset : next_step() - offset;
    if (!find_step_blocker(record_.steps[index].server, record_, changes_, grid_)) return index;
  }
  return std::nullopt;
}

bool state_machine::must_wait_for_spare() const {
  const auto found = find_next_blocker();
  if (!found) return false;
  if (!has_next_step()) return found->cause.is_temporary();
  // Do not wait here if another rollout is the blocker. That wait must have no time limit, so the phase
  // `awaiting_turn` handles it.
  return !grid_.is_busy(grid_.server(found->cause.server).application) && !find_possible_step();
}

bool state_machine::may_stop_withdrawn() const { return !has_turned() && !has_setback() && !find_next_blocker(); }

// --- Finishing ---

void state_machine::complete_update() {
  // If steps were skipped since the last write, store the record first. The replicas count an update as complete only
  // if its stored record has no step left.
  if (stored_step_count_ != record_.steps.size()) return request(phase::between_steps, {action::store_progress});
  if (const auto found = find_next_blocker()) {
    turn_back(to_string(*found));
    return advance();
  }
  step_ = {.way = direction::forward};
  withdrawn_ = changes_.removed;
  request(phase::withdrawing_removed, {.what = action::withdraw, .subjects = withdrawn_, .time = record_.delay});
}

void state_machine::end_undone_update() {
  const auto rest = failure_on_way_back_.empty() ? "" : "; but the previous version fails too: " + failure_on_way_back_;
  end({fail(errc::conflict, "the update was rolled back, because {}{}", record_.failure, rest),
       rest.empty() ? result<void>{} : fail(errc::conflict, "the update was rolled back{}", rest)});
}

void state_machine::end_restart() {
  for (const auto& id : record_.left_out) {
    if (record_.allows_down_nodes || grid_.node(grid_.server(id).node) != node_state::down) continue;
    turn_back(fmt::format("the node of server '{}' has gone down", id));
  }
  if (record_.steps.empty()) {
    turn_back("all servers were skipped, because they are disabled or removed, or their nodes are unavailable");
  }
  record_.stage = direction_ == direction::forward ? catalog::rollout_stage::complete : catalog::rollout_stage::failed;
  request(phase::ending_restart, {action::store_record});
}

void state_machine::interrupt(const error& cause) {
  if (record_.is_restart()) {
    turn_back(cause.message);
    return end_restart();
  }
  cause_ = cause;
  record_.stage = catalog::rollout_stage::interrupted;
  request(phase::interrupting, {action::store_record});
}

void state_machine::end(ending answers) {
  await(phase::ended);
  outcome_ = std::move(answers);
}

}  // namespace muster::grid::rollout
