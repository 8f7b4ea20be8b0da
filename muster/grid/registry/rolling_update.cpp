#include "muster/grid/registry/rolling_update.hpp"

#include <algorithm>

#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/registry/rollout_keeper.hpp"
#include "muster/grid/registry/server_steps.hpp"

namespace muster::registry {
namespace {

/// The machine of the former master may only be restarting.
constexpr duration node_return_time = std::chrono::seconds{15};
/// How long a rollout waits for machines without which it would empty a service.
constexpr duration node_return_time_max = std::chrono::minutes{5};
/// A node reports a failing disk within this time.
constexpr duration disk_report_time = node_protocol::disk_patience + std::chrono::seconds{6};
constexpr duration endless = std::chrono::years{1};
constexpr std::size_t failures_per_step_max = 4;

/// Whether a change was refused because of the master's state, and not because of its content.
bool may_pass(errc code) {
  using enum errc;
  return std::ranges::count(
             std::array{not_master, unavailable, outcome_unknown, timed_out, limit_exceeded, storage_full, io_error},
             code) != 0;
}

/// Such a server gets its descriptor when its node returns.
bool is_on_down_node(const published_state& state, const std::string& server) {
  const auto* deployed = state.view.state.find_server(server);
  return deployed != nullptr && is_down(state, deployed->entry.node);
}

bool is_on_awaited_node(const published_state& state, const std::string& server) {
  const auto* deployed = state.view.state.find_server(server);
  return deployed != nullptr && state.nodes.is_awaited(deployed->entry.node);
}

std::int32_t reported_pid(const published_state& state, const std::string& server) {
  const auto* reported = state.nodes.servers.find(server);
  return reported != nullptr ? reported->status.pid : 0;
}

}  // namespace

rolling_update::rolling_update(administration& owner, requester caller, rollout_plan plan)
    : owner_{owner.shared_from_this()},
      replica_{owner.ports_.service},
      caller_{std::move(caller)},
      plan_{std::move(plan)} {
  const auto state = replica_.current();
  if (const auto* application = plan_.application_in(*state)) row_key_ = application->row_key;
}

rolling_update::done rolling_update::enter(phase next, done then) {
  phase_ = next;
  return [self = shared_from_this(), number = ++transitions_, then = std::move(then)](const auto& outcome) {
    self->strand_.post([=] {
      if (self->transitions_ == number) then(outcome);
    });
  };
}

void rolling_update::await(phase next, const std::function<bool(const published_state&)>& holds, duration patience,
                           const next_action& then) {
  const auto end_phase =
      enter(next, [this, then](const auto& waited) { waited ? then() : leave(waited.error().cause); });
  if (holds(*replica_.current())) return end_phase({});
  replica_.nodes().waiters().add(
      [this, holds, number = transitions_] { return transitions_ != number || holds(*replica_.current()); },
      strand_.now() + patience,
      [end_phase](const result<void>& waited) { end_phase(waited ? admin_result<void>{} : refuse(waited.error())); });
}

// --- Inputs ---

void rolling_update::begin() {
  store(phase::preparing, plan_.as_change(), [this](const auto&) { advance(); });
}

void rolling_update::join(const requester& caller, rollout_goal goal, const done& answer) {
  waiters_.emplace_back(goal, answer);
  if (goal == rollout_goal::complete_without_down_nodes) record_.allows_down_nodes = true;
  if (goal != rollout_goal::undo) return;
  caller_ = caller;
  record_.is_undo_asked = true;
  if (!record_.failure.empty()) return;
  record_.failure = fmt::format("'{}' has asked for that", caller.user);
  // The server may take minutes to fail.
  if (phase_ == phase::proving || phase_ == phase::observing) advance();
}

void rolling_update::handle_state(const published_state& state) {
  if (is_ending()) return;
  if (state.term != term_ || state.role != replication::role::master) {
    leave({errc::not_master, "the master has changed meanwhile"});
  } else if (!record_.is_restart() && application_in(state) == nullptr) {
    leave({errc::conflict, "another change of the application has ended the rollout"});
  }
}

// --- A rollout that was left unfinished ---

void rolling_update::go_on() {
  // A machine that has just died with the former master still counts as up until it is asked.
  const auto ping = [owner = owner_, &strand = strand_](const std::string& node, const done& then) {
    owner->ping_node(node, [&strand, then](const auto&) { strand.post([then] { then({}); }); });
  };
  for_all_servers(plan_.nodes(*replica_.current()), ping,
                  enter(phase::awaits_nodes, [this](const auto&) { await_nodes(); }), strand_);
}

void rolling_update::await_nodes() {
  // An operator who waits for the rollout has decided that it is to go on.
  const auto is_doubtful = [this](const auto& state) { return waiters_.empty() && plan_.may_lack_steps(state); };
  const auto are_back = [this](const published_state& state) {
    return !waiters_.empty() ||
           std::ranges::none_of(plan_.nodes(state), [&](const auto& node) { return is_down(state, node); });
  };
  const auto decide = [=, this] {
    const auto state = replica_.current();
    if (is_doubtful(*state)) return interrupt({errc::conflict, "this master may lack some of its steps"});
    if (!plan_.is_safe_to_go_on(*state)) return interrupt({errc::conflict, "too few of its servers have returned"});
    if (record_.failure.empty()) (void)plan_.leave_out_down_nodes(*state, /*is_allowed=*/true);
    record_.term = term_.number;
    // The review ends when each node has carried out the stored steps. A proof before that would see the old process.
    store(phase::preparing, plan_.as_change(), [this](const auto&) { repeat_open_step(); },
          {.restarts = restarts::avoided, .is_reviewed = true});
  };
  await(phase::awaits_nodes, are_back, node_return_time, [=, this] {
    const auto is_decided = [=, this](const auto& state) {
      return is_doubtful(state) || plan_.is_safe_to_go_on(state);
    };
    await(phase::awaits_nodes, is_decided, node_return_time_max, decide);
  });
}

void rolling_update::repeat_open_step() {
  const auto state = replica_.current();
  for (std::size_t i = 0; i + 1 < record_.switched; ++i) {
    const auto* reported = state->nodes.servers.find(record_.steps[i].server);
    if (reported == nullptr) continue;
    const auto& condition = reported->status.condition;
    proven_[reported->status.id] =
        condition.fault == node_protocol::server_fault::none ? condition.last_failure.time_ms : 0;
  }
  const bool goes_back = !record_.failure.empty() && !record_.is_restart();
  if (record_.switched == (goes_back ? record_.steps.size() : 0)) return advance();
  open_step(goes_back ? record_.switched : record_.switched - 1, goes_back ? direction::back : direction::forward);
  if (!record_.is_restart()) return prove_server();
  await_turn([this] {
    const bool is_old = reported_pid(*replica_.current(), server()) == record_.steps[index_].stopped_pid;
    is_old && !has_turned() && !plan_.may_leave_out(*replica_.current(), index_) ? restart_server() : prove_server();
  });
}

// --- The steps ---

void rolling_update::advance() {
  look_for_late_failure([this] {
    const bool goes_forward = record_.failure.empty();
    const bool has_step = record_.switched != (goes_forward ? record_.steps.size() : 0);
    if (record_.is_restart() && !(goes_forward && has_step)) return end_restart();
    if (has_turned()) return turn_back();
    if (!has_step) return goes_forward ? complete_update() : end_undone_update();
    open_step(goes_forward ? record_.switched : record_.switched - 1,
              goes_forward ? direction::forward : direction::back);
    await_turn([this] { check_server(); });
  });
}

// The last phase of an update withdraws the servers that it removes. They must serve again before their successors
// stop.
void rolling_update::turn_back() {
  direction_ = direction::back;
  const auto step = [&replica = replica_, delay = record_.delay](const std::string& id, const done& then) {
    reinstate(replica, id, delay, [then] { then({}); });
  };
  for_all_servers(plan_.removed_servers(*replica_.current()), step,
                  enter(phase::preparing, [this](const auto&) { advance(); }), strand_);
}

void rolling_update::open_step(std::size_t index, direction way) {
  index_ = index;
  direction_ = way;
  const auto state = replica_.current();
  const auto* entry = plan_.entry_after(*state, server());
  application_ = entry != nullptr ? entry->application : "";
}

void rolling_update::await_turn(const next_action& then) {
  const auto may_go_on = [this](const published_state& state) {
    return has_turned() ||
           (owner_->rollouts().keeper().may_stop_server(*this, application_) && !is_on_awaited_node(state, server()));
  };
  await(phase::awaits_turn, may_go_on, endless, then);
}

void rolling_update::check_server() {
  if (has_turned()) return advance();
  const auto state = replica_.current();
  const auto ask_node = [this](const descriptor::server_entry& next) {
    check_next_start(replica_, next, enter(phase::checking, [this](const auto& checked) {
                       checked ? withdraw_server() : handle_failed_check(checked.error().cause);
                     }));
  };
  if (direction_ == direction::forward) {
    if (!plan_.may_leave_out(*state, index_)) return ask_node(*plan_.entry_after(*state, server()));
    plan_.leave_out(index_);
    return advance();
  }
  const auto* application = application_in(*state);
  if (application == nullptr) return withdraw_server();
  const auto previous = descriptor::expand_application(application->info->descriptor).servers;
  const auto found = std::ranges::find(previous, server(), &descriptor::server_entry::id);
  found != previous.end() ? ask_node(*found) : withdraw_server();
}

void rolling_update::handle_failed_check(const error& cause) {
  const bool may_be_disk = direction_ == direction::forward && record_.allows_down_nodes &&
                           (cause.code == errc::io_error || cause.code == errc::outcome_unknown);
  const auto is_excused = [=, this](const auto& state) { return may_be_disk && plan_.may_leave_out(state, index_); };
  await(phase::checking, is_excused, may_be_disk ? disk_report_time : duration{}, [=, this] {
    if (!is_excused(*replica_.current())) note_failure(index_, cause.message);
    direction_ == direction::forward ? advance() : interrupt({errc::conflict, cause.message});
  });
}

void rolling_update::withdraw_server() {
  if (has_turned() || !owner_->rollouts().keeper().may_stop_server(*this, application_)) return advance();
  if (!must_prove()) return switch_server();
  const auto withdrawn =
      enter(phase::withdrawing, [this](const auto&) { look_for_late_failure([this] { switch_server(); }); });
  const bool has_failed = !record_.steps[index_].failures.empty();
  withdraw(replica_, server(), has_failed ? duration{} : record_.delay, [withdrawn] { withdrawn({}); });
}

void rolling_update::switch_server() {
  if (has_turned()) {  // the server stays as it is, and the proof ends its withdrawal
    direction_ = direction::back;
    return prove_server();
  }
  record_.switched = direction_ == direction::forward ? index_ + 1 : index_;
  record_.steps[index_].stopped_pid = reported_pid(*replica_.current(), server());
  store(phase::replacing, plan_.as_change(), [this](const admin_result<void>& installed) {
    if (!installed) return conclude_step(installed);
    if (record_.is_restart()) return restart_server();
    has_turned() ? advance() : prove_server();
  });
}

void rolling_update::restart_server() {
  const auto unless_failed = [this](const next_action& then) {
    return accepting_conflict(enter(phase::replacing, [this, then](const admin_result<void>& outcome) {
      if (outcome) return then();
      // A node that is being reloaded forgets its requests.
      if (is_on_awaited_node(*replica_.current(), server())) return go_on();
      const auto conclude = enter(phase::replacing, [this](const auto& verdict) { conclude_step(verdict); });
      add_last_lines(replica_, server(), fmt::format("{}: {}", server(), outcome.error().cause.message),
                     [conclude](const std::string& whole) {
                       conclude(refuse({errc::conflict, whole}));
                     });
    }));
  };
  owner_->stop_server(caller_, server(), unless_failed([=, this] {
                        owner_->start_server(caller_, server(), unless_failed([this] { prove_server(); }));
                      }));
}

void rolling_update::prove_server() {
  if (!must_prove()) return conclude_step({});
  prove(replica_, server(), /*stable_time=*/{}, enter(phase::proving, [this](const admin_result<void>& proven) {
          if (!proven || !record_.failure.empty() || record_.stable_time == duration{}) return conclude_step(proven);
          observe(replica_, server(), record_.stable_time,
                  enter(phase::observing, [this](const auto& verdict) { conclude_step(verdict); }));
        }));
}

void rolling_update::conclude_step(const admin_result<void>& verdict) {
  const auto state = replica_.current();
  if (verdict) {
    const auto* reported = state->nodes.servers.find(server());
    if (reported != nullptr) proven_[server()] = reported->status.condition.last_failure.time_ms;
    return advance();
  }
  const auto& cause = verdict.error().cause;
  note_failure(index_, cause.message);
  if (direction_ == direction::back && !is_on_down_node(*state, server())) {
    // The previous descriptor fails too. Going on would stop members that still serve, so an operator must ask.
    if (record_.switched != 0 && !record_.is_undo_asked) return interrupt(cause);
    unrestored_ = cause.message;
  }
  advance();
}

void rolling_update::look_for_late_failure(const next_action& then) {
  const auto state = replica_.current();
  for (std::size_t index = 0; index < record_.switched && record_.failure.empty(); ++index) {
    const auto proof = proven_.find(record_.steps[index].server);
    const auto failure = proof != proven_.end() ? failure_since(*state, proof->first, proof->second) : "";
    if (failure.empty()) continue;
    const auto fail_step = enter(phase::preparing, [this, index, then](const admin_result<void>& verdict) {
      note_failure(index, verdict.error().cause.message);
      // It goes back first, while the others still serve.
      std::swap(record_.steps[index], record_.steps[record_.switched - 1]);
      then();
    });
    return add_last_lines(replica_, proof->first, failure, [fail_step](const std::string& whole) {
      fail_step(refuse({errc::conflict, whole}));
    });
  }
  then();
}

void rolling_update::note_failure(std::size_t index, const std::string& message) {
  auto& failures = record_.steps[index].failures;
  if (failures.size() == failures_per_step_max) failures.pop_back();
  failures.push_back(message);
  if (record_.failure.empty()) record_.failure = message;
}

bool rolling_update::must_prove() const {
  const auto state = replica_.current();
  return record_.is_restart() ||
         should_run(*state, server(), record_.steps[index_].was_running, /*is_wanted=*/is_member(*state, server()));
}

bool rolling_update::is_replacing_in(const std::string& application) const {
  return phase_ >= phase::withdrawing && phase_ <= phase::proving && application_ == application;
}

// --- The ends ---

void rolling_update::complete_update() {
  const auto state = replica_.current();
  const auto* application = application_in(*state);
  if (application == nullptr) return handle_state(*state);
  if (application->rollout && application->rollout->steps.size() != record_.steps.size()) {
    return begin();  // the last steps were left out, which is not stored yet
  }
  if (!check_successors()) return advance();
  const auto store_target = [this] {
    if (!record_.failure.empty() || !check_successors()) return advance();
    const auto conclude = [this](const admin_result<void>& installed) {
      // A node that was left out for its disk says that it has not installed the server.
      finish(record_.left_out.empty() ? installed : admin_result<void>{},
             refuse({errc::conflict, "the rollout is complete already"}));
    };
    store(phase::ending, catalog::sync_application{owner_->make_edit_stamp(caller_), plan_.target()}, conclude,
          {.keeps_data = record_.kind == catalog::rollout_kind::undo});
  };
  const auto withdraw_removed = [&replica = replica_, delay = record_.delay](const std::string& id, const done& then) {
    withdraw(replica, id, delay, [then] { then({}); });
  };
  for_all_servers(plan_.removed_servers(*state), withdraw_removed,
                  enter(phase::withdrawing, [=, this](const auto&) { look_for_late_failure(store_target); }), strand_);
}

bool rolling_update::check_successors() {
  const auto index = plan_.missing_successor(*replica_.current());
  if (index) {
    note_failure(*index, fmt::format("server '{}' is disabled or drained, so it cannot replace those that would go",
                                     record_.steps[*index].server));
  }
  return !index;
}

void rolling_update::end_undone_update() {
  const auto conclude = [this](const auto&) {
    const std::string restored = "the previous descriptor is restored";
    const auto rest = unrestored_.empty() ? "" : "; but with it, " + unrestored_;
    finish(refuse({errc::conflict, restored + ", because " + record_.failure + rest}),
           rest.empty() ? admin_result<void>{} : refuse({errc::conflict, restored + rest}));
  };
  // The last failures are not stored yet.
  store(phase::preparing, plan_.as_change(),
        [=, this](const auto&) { store(phase::ending, catalog::remove_rollout{plan_.target()->name}, conclude); });
}

void rolling_update::end_restart() {
  for (const auto& id : record_.left_out) {
    if (record_.allows_down_nodes || !record_.failure.empty() || !is_on_down_node(*replica_.current(), id)) continue;
    record_.failure = fmt::format("the node of server '{}' has gone down", id);
  }
  if (record_.steps.empty() && record_.failure.empty()) record_.failure = "all of its servers are left out";
  record_.stage = record_.failure.empty() ? catalog::rollout_stage::complete : catalog::rollout_stage::failed;
  store(phase::ending, plan_.as_change(), [this](const auto&) {
    finish(record_.failure.empty() ? admin_result<void>{} : refuse({errc::conflict, record_.failure}), /*undone=*/{});
  });
}

void rolling_update::interrupt(const error& cause) {
  if (record_.is_restart()) {
    if (record_.failure.empty()) record_.failure = cause.message;
    return end_restart();
  }
  if (record_.id.empty()) return leave(cause);
  record_.stage = catalog::rollout_stage::interrupted;
  // This changes no application, so it needs no update lock.
  owner_->propose(
      caller_, catalog::record_rollout{std::make_shared<const catalog::rollout_record>(record_)},
      [stored = enter(phase::ending, [this, cause](const auto&) { leave(cause); })](const auto&) { stored({}); });
}

void rolling_update::leave(error cause) {
  const auto state = replica_.current();
  const auto* logged = state->view.state.rollouts().get(record_.id);
  if (logged != nullptr && logged->content->stage == catalog::rollout_stage::running) {
    cause = {errc::outcome_unknown, fmt::format("the rollout goes on when a master takes changes, and {}: {}",
                                                progress_text(*logged->content), cause.message)};
  } else if (const auto* application = application_in(*state); application != nullptr && application->rollout) {
    cause.message = fmt::format("the rollout is interrupted until `muster app resume` or `undo`, and {}: {}",
                                progress_text(*application->rollout), cause.message);
  }
  finish(refuse(cause), refuse(cause));
}

void rolling_update::finish(const admin_result<void>& completed, const admin_result<void>& undone) {
  phase_ = phase::ended;
  ++transitions_;
  owner_->rollouts().keeper().remove(*this);
  const bool goes_on = !completed && completed.error().cause.code == errc::outcome_unknown && !record_.id.empty();
  if (!completed && !goes_on && (record_.switched != 0 || !record_.failure.empty())) {
    owner_->ports_.log.write(event{severity::warning, "rollout_failed"}
                                 .with("application", record_.applications.front())
                                 .with("message", completed.error().cause.message));
  }
  for (const auto& [goal, answer] : std::exchange(waiters_, {}))
    answer(goal == rollout_goal::undo ? undone : completed);
}

// --- The stored state ---

const catalog::application* rolling_update::application_in(const published_state& state) const {
  const auto* found = plan_.application_in(state);
  return found != nullptr && found->row_key == row_key_ ? found : nullptr;
}

void rolling_update::store(phase next, catalog::change change, const done& then, const update_policy& policy) {
  const auto on_answer = enter(next, [this, then](const admin_result<void>& outcome) {
    if (outcome || outcome.error().is_stored) return then(outcome);
    const auto state = replica_.current();
    const auto* logged = state->view.state.rollouts().get(record_.id);
    const auto& cause = outcome.error().cause;
    if (logged == nullptr || application_in(*state) == nullptr || may_pass(cause.code)) return leave(cause);
    record_ = *logged->content;
    interrupt(cause);
  });
  if (record_.is_restart()) {
    return owner_->propose(caller_, std::move(change), [on_answer](const result<replication::serial>& outcome) {
      on_answer(outcome ? admin_result<void>{} : refuse(outcome.error()));
    });
  }
  auto unless_replaced = [self = shared_from_this(),
                          change = std::move(change)](const published_state& state) -> result<catalog::change> {
    if (state.term != self->term_ || self->phase_ == phase::ended) {
      return fail(errc::not_master, "the master has changed meanwhile");
    }
    if (self->application_in(state) != nullptr) return change;
    return fail(errc::conflict, "another change of the application has ended the rollout");
  };
  const bool has_style = policy.is_reviewed || policy.keeps_data;
  owner_->enqueue({caller_, plan_.target()->name, policy,
                   has_style ? change_queue::kind::exclusive : change_queue::kind::reads_state,
                   std::move(unless_replaced), on_answer});
}

}  // namespace muster::registry
