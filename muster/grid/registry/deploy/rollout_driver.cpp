#include "muster/grid/registry/deploy/rollout_driver.hpp"

#include <IceGrid/AdminTypes.h>

#include "muster/grid/registry/deploy/node_commands.hpp"
#include "muster/grid/registry/deploy/server_steps.hpp"

namespace muster::grid::registry {

rollout_driver::rollout_driver(rollout_coordinator& owner, requester caller, rollout::record progress,
                               catalog::rollout update)
    : owner_{owner},
      caller_{std::move(caller)},
      update_{std::move(update)},
      view_{owner_, update_.target.get(), this},
      core_{std::move(progress), view_.changes(), view_} {
  if (update_.target) row_key_ = replica_.current()->view.state.find_application(update_.target->name)->row_key;
}

void rollout_driver::join(const requester& caller, rollout::goal wanted, const done& answer) {
  waiters_.emplace_back(wanted, answer);
  if (undoes(wanted)) caller_ = caller;
  core_.handle_request(wanted, caller.user);
  advance();
}

void rollout_driver::advance() {
  const auto self = shared_from_this();
  const auto in_charge = check_still_in_charge(*replica_.current());
  if (!in_charge && !core_.is_ending()) core_.abandon(in_charge.error());
  const auto wanted = core_.poll_effect(strand_.now());
  if (core_.outcome() && owner_.remove(*this)) return finish(*core_.outcome());
  if (announced_wait_ != core_.wait_reason()) announce_wait();
  if (!wanted) return;
  // Post each effect and each outcome as a separate task. This function may run at the end of the strand's turn, and
  // work started directly from there would not cause another turn.
  const done then = [self, owner = owner_.shared_from_this(), wanted](const admin_result<void>& outcome) {
    self->strand_.post([self, owner, wanted, outcome] { self->conclude(*wanted, outcome); });
  };
  strand_.post([this, wanted, then] {
    if (!core_.outcome()) wanted->progress ? store(*wanted, then) : perform(*wanted, then);
  });
}

void rollout_driver::announce_wait() {
  announced_wait_ = core_.wait_reason();
  owner_.announce();
  if (announced_wait_.empty()) return;
  changes_.dependencies().log.write(event{severity::info, "rollout_waiting"}
                                        .with("application", record().applications.front())
                                        .with("message", announced_wait_));
}

void rollout_driver::perform(const rollout::effect& wanted, const done& then) {
  const auto step = [this, wanted](const std::string& name, const done& next) {
    using rollout::action;
    const auto succeed = [next] { next({}); };
    const auto check = [&](rollout::direction way) {
      const auto state = replica_.current();
      const auto* entry = view_.entry_after(*state, name, way);
      entry != nullptr ? check_next_start(replica_, *entry, next) : succeed();
    };
    const auto start = [this, name, next](const admin_result<void>& stopped) {
      stopped && !core_.outcome() ? start_server(replica_, caller_, name, accepting_conflict(next)) : next(stopped);
    };
    if (core_.is_superseded(wanted)) return succeed();
    switch (wanted.what) {
      case action::ping_nodes:
        return command_node(replica_, name, node::protocol::ping_node{}, [succeed](const auto&) { succeed(); });
      case action::check_target: return check(rollout::direction::forward);
      case action::check_previous: return check(rollout::direction::back);
      case action::withdraw: return withdraw(replica_, name, wanted.time, succeed);
      case action::reinstate: return reinstate(replica_, name, succeed);
      case action::restart: return stop_server(replica_, caller_, name, accepting_conflict(start));
      case action::await_ready: return await_ready(replica_, name, /*stable_time=*/{}, next);
      case action::observe: return observe(replica_, name, wanted.time, next);
      default: return fail_with_last_lines(replica_, name, wanted.message, record().begun_ms, next);
    }
  };
  for_all_servers(wanted.subjects, step, then, strand_);
}

void rollout_driver::store(const rollout::effect& wanted, const done& then) {
  const auto logged = std::make_shared<rollout::record>(*wanted.progress);
  logged->term = term_.number;
  if (wanted.what == rollout::action::store_record) {  // this changes no application, so it needs no update lock
    return changes_.propose(caller_, catalog::record_rollout{logged}, [then](const result<lineage::serial>& outcome) {
      then(outcome ? admin_result<void>{} : refuse(outcome.error()));
    });
  }
  update_policy policy;
  catalog::change change = catalog::remove_rollout{update_.target->name};
  if (wanted.what == rollout::action::commit_target) {
    change = catalog::sync_application{
        .edit = changes_.make_edit_stamp(caller_), .descriptor = update_.target, .strategy = update_.strategy};
    policy.keeps_data = logged->kind == catalog::rollout_kind::undo;
  } else if (wanted.what != rollout::action::drop_target) {
    change = catalog::set_rollout{with_progress(update_, *logged), logged};
    if (wanted.what == rollout::action::review_progress) policy = {.restarts = restarts::avoided, .is_reviewed = true};
  }
  const auto unless_replaced = [this, change](const published_state& state) {
    return check_still_in_charge(state).transform([&] { return change; });
  };
  const bool has_style = policy.is_reviewed || policy.keeps_data;
  changes_.enqueue({caller_, update_.target->name, policy,
                    has_style ? change_queue::kind::exclusive : change_queue::kind::reads_state, unless_replaced,
                    then});
}

void rollout_driver::conclude(const rollout::effect& performed, const admin_result<void>& outcome) {
  if (performed.progress && !outcome && !outcome.error().is_stored) {
    const auto state = replica_.current();
    const auto* logged = application_in(*state) != nullptr ? state->view.state.rollouts().get(record().id) : nullptr;
    core_.handle_refusal(performed.ticket, outcome.error().cause, logged != nullptr ? logged->content.get() : nullptr);
  } else {
    core_.handle_outcome(performed.ticket, outcome ? result<void>{} : fail(outcome.error().cause));
  }
  advance();
}

void rollout_driver::finish(rollout::ending answers) {
  const auto state = replica_.current();
  const auto* logged = state->view.state.rollouts().get(record().id);
  const auto* application = application_in(*state);
  auto& [completed, undone, is_unfinished] = answers;
  const auto is_abandoned_at = [logged, is_abandoned = is_unfinished](catalog::rollout_stage stage) {
    return is_abandoned && logged != nullptr && logged->content->stage == stage;
  };
  const bool goes_on = is_abandoned_at(catalog::rollout_stage::running);
  const bool is_complete = is_abandoned_at(catalog::rollout_stage::complete);
  if (goes_on) {
    completed = undone =
        fail(errc::outcome_unknown,
             "the rollout will continue when a master accepts changes again ({}); the cause of the pause: {}",
             progress_text(*logged->content), completed.error().message);
  } else if (is_complete || is_abandoned_at(catalog::rollout_stage::failed)) {
    // With this error code, a command looks up the result in the rollout's record.
    completed = undone = fail(errc::outcome_unknown,
                              "the rollout has ended, but its result is not confirmed ({}); see `muster app rollouts`",
                              completed.error().message);
  } else if (is_unfinished && application != nullptr && application->rollout) {
    completed = undone =
        fail(completed.error().code,
             "the rollout is interrupted until you run `muster app resume` or `muster app undo` ({}); the cause: {}",
             progress_text(*application->rollout), completed.error().message);
  }
  const bool has_failed = !completed && !goes_on && !is_complete;
  if (has_failed && (record().switched != 0 || core_.current_direction() == rollout::direction::back)) {
    changes_.dependencies().log.write(event{severity::warning, "rollout_failed"}
                                          .with("application", record().applications.front())
                                          .with("message", completed.error().message));
  }
  for (const auto& [wanted, answer] : std::exchange(waiters_, {})) {
    const auto& outcome = undoes(wanted) ? undone : completed;
    answer(outcome ? admin_result<void>{} : refuse(outcome.error()));
  }
}

result<void> rollout_driver::check_still_in_charge(const published_state& state) const {
  if (state.term != term_ || state.role != replication::role::master || core_.outcome()) {
    return fail(errc::not_master, "the master has changed during the rollout; see `muster app rollouts`");
  }
  if (record().is_restart() || application_in(state) != nullptr) return {};
  return fail(errc::conflict, "another change of the application has ended the rollout");
}

const catalog::application* rollout_driver::application_in(const published_state& state) const {
  const auto* found = update_.target ? state.view.state.find_application(update_.target->name) : nullptr;
  return found != nullptr && found->row_key == row_key_ && found->info->revision == record().revision ? found : nullptr;
}

}  // namespace muster::grid::registry
