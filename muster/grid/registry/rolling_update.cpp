#include "muster/grid/registry/rolling_update.hpp"

#include <algorithm>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/registry/server_steps.hpp"

namespace muster::registry {
namespace {

constexpr std::size_t driven_rollouts_max = 64;
constexpr std::size_t announced_user_bytes_max = 256;

/// Takes out the steps of nodes that are down, if that is allowed. Those servers get the target when the rollout ends.
result<void> check_nodes(const published_state& state, catalog::rollout& wanted, bool allows_down_nodes) {
  for (const auto& server : descriptor::expand_application(*wanted.target).servers) {
    if (!is_down(state, server.node)) continue;
    const auto step = std::ranges::find(wanted.steps, server.id, &catalog::rollout::step::server);
    if (step == wanted.steps.end()) continue;
    if (!allows_down_nodes) {
      return fail(
          errc::conflict,
          "this update cannot roll, because node '{}' of server '{}' is down; with --allow-down it goes on, and "
          "that node gets it when it returns",
          server.node, server.id);
    }
    if (std::cmp_less(step - wanted.steps.begin(), wanted.switched)) --wanted.switched;
    wanted.steps.erase(step);
  }
  return {};
}

/// Refuses what a plain sync would refuse. Servers that serve come last, so that their groups get help first.
result<void> plan_steps(const published_state& state, catalog::rollout& wanted, bool allows_down_nodes) {
  auto after = state.view.state;
  std::vector<catalog::row> rows;
  const catalog::sync_application sync{/*edit=*/{}, wanted.target};
  if (auto applied = catalog::apply(after, sync, state.serial.value() + 1, rows); !applied) return applied;
  const auto& old_contents = *state.view.state.find_application(wanted.target->name)->owned;
  const auto& new_contents = *after.find_application(wanted.target->name)->owned;
  if (auto checked = catalog::check_can_roll(old_contents, new_contents); !checked) return checked;

  const auto difference = descriptor::difference_of(old_contents, new_contents);
  for (const auto* ids : {&difference.added, &difference.restarted, &difference.changed}) {
    for (const auto& id : *ids) {
      wanted.steps.push_back({id, runs_or_fails(state, id)});
    }
  }
  std::stable_partition(wanted.steps.begin(), wanted.steps.end(), [&](const auto& step) {
    return !step.was_running || !problems::examine_server(*state.nodes.servers.find(step.server)).empty();
  });
  return check_nodes(state, wanted, allows_down_nodes);
}

/// Such a server gets its descriptor when its node returns.
bool is_on_down_node(const published_state& state, const std::string& server) {
  const auto* deployed = state.view.state.find_server(server);
  return deployed != nullptr && is_down(state, deployed->entry.node);
}

/// For a refusal that rests on the published state; see `service::barrier`.
void refuse_after_barrier(service& replica, error cause, const administration::done& answer) {
  replica.barrier([cause = std::move(cause), answer](const result<replication::serial>& proof) {
    answer(registry::refuse(proof ? cause : proof.error()));
  });
}

}  // namespace

rolling_update::rolling_update(administration& owner, requester caller, const catalog::application& application,
                               catalog::rollout progress)
    : owner_{owner.shared_from_this()},
      replica_{owner.ports_.service},
      begun_by_{caller.user.substr(0, announced_user_bytes_max)},
      caller_{std::move(caller)},
      row_key_{application.row_key},
      revision_{application.info->revision},
      progress_{std::move(progress)} {}

void rolling_update::begin(administration& owner, const requester& caller,
                           std::shared_ptr<const IceGrid::ApplicationDescriptor> target, const update_policy& policy,
                           const done& answer) {
  catalog::rollout wanted{
      .target = std::move(target), .delay = policy.rolling_delay.value(), .stable_time = policy.stable_time};
  const auto state = owner.ports_.service.current();
  const auto& name = wanted.target->name;
  const auto* application = state->view.state.find_application(name);
  if (application != nullptr && (application->rollout || owner.rollouts_.contains(application->row_key))) {
    return refuse_after_barrier(
        owner.ports_.service,
        {errc::conflict,
         fmt::format("application '{}' has an unfinished rollout; use `muster app resume` or `undo`", name)},
        answer);
  }
  if (owner.rollouts_.size() >= driven_rollouts_max) {
    return answer(refuse({errc::limit_exceeded, fmt::format("{} rollouts are running already", driven_rollouts_max)}));
  }
  auto planned = policy.check_tag(name, application);
  if (planned) planned = plan_steps(*state, wanted, policy.allows_down_nodes);
  if (!planned) return refuse_after_barrier(owner.ports_.service, planned.error(), answer);
  // A sync that changes no server still tells whether they serve.
  const update_policy only_waits{.waits = true, .allows_down_nodes = policy.allows_down_nodes};
  auto verdict = wanted.steps.empty() ? owner.with_wait(name, only_waits, answer) : answer;
  const auto update = std::make_shared<rolling_update>(owner, caller, *application, std::move(wanted));
  update->add_waiter(rollout_goal::complete, verdict);
  update->announce(/*is_driven=*/true);
  update->store_progress([update](const auto&) { update->advance(); });
}

void rolling_update::resume(administration& owner, const requester& caller, const std::string& name, rollout_goal goal,
                            const done& answer) {
  const auto state = owner.ports_.service.current();
  const auto* application = state->view.state.find_application(name);
  if (application == nullptr || !application->rollout) {
    return refuse_after_barrier(
        owner.ports_.service,
        {errc::not_found, fmt::format("there is no unfinished rollout of an application '{}'", name)}, answer);
  }
  auto stored = *application->rollout;
  if (goal != rollout_goal::undo) {
    const auto checked = check_nodes(*state, stored, goal == rollout_goal::complete_without_down_nodes);
    if (!checked) return answer(refuse(checked.error()));
  }
  auto update = owner.rollouts_[application->row_key].lock();
  const bool is_driven = update != nullptr;
  if (!is_driven) update = std::make_shared<rolling_update>(owner, caller, *application, stored);
  if (goal == rollout_goal::undo) update->caller_ = caller;
  update->add_waiter(goal, answer);
  if (is_driven) return update->cancel_proof();
  update->announce(/*is_driven=*/true);
  for (std::size_t i = 0; i < stored.switched; ++i) {
    const auto* reported = state->nodes.servers.find(stored.steps[i].server);
    if (reported == nullptr) continue;
    const auto& condition = reported->status.condition;
    update->proven_[reported->status.id] =
        condition.fault == node_protocol::server_fault::none ? condition.last_failure.time_ms : 0;
  }
  // The server of the last stored step may not be proven yet.
  if (!stored.failure.empty() && stored.switched < stored.steps.size()) return update->prove_step(stored.switched, {});
  if (stored.switched != 0 && update->progress_.failure.empty()) return update->prove_step(stored.switched - 1, {});
  update->advance();
}

void rolling_update::announce(bool is_driven) {
  auto& rollouts = owner_->rollouts_;
  rollouts.erase(row_key_);
  if (is_driven) rollouts.emplace(row_key_, weak_from_this());
  std::vector<std::uint64_t> keys;
  std::vector<std::string> users;
  for (const auto& [key, driver] : rollouts) {
    const auto update = driver.lock();
    if (!update) continue;
    keys.push_back(key);
    users.push_back(update->begun_by_);
  }
  replica_.set_driven_rollouts(std::move(keys), std::move(users));
}

void rolling_update::add_waiter(rollout_goal goal, const done& answer) {
  waiters_.emplace_back(goal, answer);
  if (goal == rollout_goal::undo && progress_.failure.empty()) {
    progress_.failure = fmt::format("'{}' has asked for that", caller_.user);
  }
}

// --- The steps ---

void rolling_update::advance() {
  find_late_failure();
  if (std::exchange(awaits_last_lines_, false)) {
    return add_last_lines(replica_, culprit_, progress_.failure, [self = shared_from_this()](const std::string& whole) {
      self->progress_.failure = whole;
      self->advance();
    });
  }
  const std::size_t switched = progress_.switched;
  if (progress_.failure.empty()) {
    return switched < progress_.steps.size() ? switch_server(switched, switched + 1) : complete();
  }
  if (switched != 0) return switch_server(switched - 1, switched - 1);
  store(catalog::remove_rollout{progress_.target->name}, [self = shared_from_this()](const auto&) {
    const std::string restored = "the previous descriptor is restored";
    const auto rest = self->unrestored_.empty() ? "" : "; but with it, " + self->unrestored_;
    self->finish(refuse({errc::conflict, restored + ", because " + self->progress_.failure + rest}),
                 rest.empty() ? admin_result<void>{} : refuse({errc::conflict, restored + rest}));
  });
}

void rolling_update::switch_server(std::size_t index, std::size_t switched) {
  const auto store_and_prove = [self = shared_from_this(), index, switched] {
    self->find_late_failure();
    // After a failure during the delay the server stays as it is, and the proof ends its withdrawal.
    if (switched > index && !self->progress_.failure.empty()) return self->prove_step(index, {});
    self->progress_.switched = switched;
    self->store_progress([self, index](const auto& installed) { self->prove_step(index, installed); });
  };
  if (!must_prove(index)) return store_and_prove();
  const auto& server = progress_.steps[index].server;
  withdraw(replica_, server, server == culprit_ ? duration{} : progress_.delay, store_and_prove);
}

void rolling_update::prove_step(std::size_t index, const admin_result<void>& installed) {
  const auto is_decided = std::make_shared<bool>(false);
  if (index < progress_.switched) forward_proof_ = is_decided;
  const auto conclude = [self = shared_from_this(), this, index, is_decided](const admin_result<void>& verdict) {
    if (std::exchange(*is_decided, true)) return;
    const auto& server = progress_.steps[index].server;
    const auto state = replica_.current();
    if (const auto* reported = state->nodes.servers.find(server); verdict && reported != nullptr) {
      proven_[server] = reported->status.condition.last_failure.time_ms;
    } else if (!verdict && index < progress_.switched) {
      culprit_ = server;
      progress_.failure = verdict.error().cause.message;
    } else if (!verdict && !is_on_down_node(*state, server)) {
      // The previous descriptor fails too. Going on would stop members that still serve, so an operator must ask.
      const bool is_asked =
          std::ranges::any_of(waiters_, [](const auto& waiter) { return waiter.first == rollout_goal::undo; });
      if (progress_.switched != 0 && !is_asked) return give_up(verdict.error().cause);
      unrestored_ = verdict.error().cause.message;
    }
    advance();
  };
  if (!installed || !must_prove(index)) return conclude(installed);
  const bool goes_forward = index < progress_.switched;
  prove(replica_, progress_.steps[index].server, goes_forward ? progress_.stable_time : duration{}, conclude);
  cancel_proof();
}

void rolling_update::cancel_proof() {
  if (!progress_.failure.empty() && forward_proof_ && !std::exchange(*forward_proof_, true)) advance();
}

void rolling_update::find_late_failure() {
  const auto state = replica_.current();
  for (const auto& [server, failure_time_ms] : proven_) {
    if (!progress_.failure.empty()) return;
    progress_.failure = failure_since(*state, server, failure_time_ms);
    if (progress_.failure.empty()) continue;
    culprit_ = server;
    awaits_last_lines_ = true;
    // It goes back first, while the others still serve.
    std::swap(*std::ranges::find(progress_.steps, server, &catalog::rollout::step::server),
              progress_.steps.at(progress_.switched - 1));
  }
}

void rolling_update::complete() {
  const auto state = replica_.current();
  std::vector<std::string> removed;
  if (const auto* application = application_in(*state)) {
    removed = descriptor::difference_of(*application->owned, descriptor::expand_application(*progress_.target)).removed;
  }
  const auto withdraw_removed = [this](const std::string& server, const done& then) {
    withdraw(replica_, server, progress_.delay, [then] { then({}); });
  };
  const auto store_target = [self = shared_from_this(), this](const admin_result<void>&) {
    find_late_failure();
    if (!progress_.failure.empty()) return advance();
    store(catalog::sync_application{owner_->make_edit_stamp(caller_), progress_.target}, [self](const auto& installed) {
      self->finish(installed, refuse({errc::conflict, "the rollout is complete already"}));
    });
  };
  for_all_servers(std::move(removed), withdraw_removed, store_target, replica_.sessions().strand());
}

bool rolling_update::must_prove(std::size_t index) const {
  const auto state = replica_.current();
  const auto& [server, was_running] = progress_.steps[index];
  return should_run(*state, server, was_running, /*is_wanted=*/is_member(*state, server));
}

// --- The stored state ---

const catalog::application* rolling_update::application_in(const published_state& state) const {
  const auto* found = state.view.state.find_application(progress_.target->name);
  return found != nullptr && found->row_key == row_key_ && found->info->revision == revision_ ? found : nullptr;
}

void rolling_update::store(catalog::change change, done then) {
  auto unless_replaced = [self = shared_from_this(),
                          change = std::move(change)](const published_state& state) -> result<catalog::change> {
    if (state.term != self->term_) return fail(errc::not_master, "the master has changed meanwhile");
    if (self->application_in(state) != nullptr) return change;
    return fail(errc::conflict, "another change of the application has ended the rollout");
  };
  auto on_answer = [self = shared_from_this(), then = std::move(then)](const admin_result<void>& outcome) {
    self->replica_.sessions().strand().post([self, then, outcome] {
      outcome || outcome.error().is_stored ? then(outcome) : self->give_up(outcome.error().cause);
    });
  };
  owner_->enqueue({caller_, progress_.target->name, /*policy=*/{}, change_queue::kind::reads_state,
                   std::move(unless_replaced), std::move(on_answer)});
}

void rolling_update::store_progress(done then) {
  store(catalog::set_rollout{std::make_shared<const catalog::rollout>(progress_)}, std::move(then));
}

void rolling_update::give_up(error cause) {
  const auto state = replica_.current();
  if (const auto* application = application_in(*state); application != nullptr && application->rollout) {
    cause.message = fmt::format("the rollout is interrupted until `muster app resume` or `undo`, and {}: {}",
                                progress_text(*application->rollout), cause.message);
  }
  finish(refuse(cause), refuse(cause));
}

void rolling_update::finish(const admin_result<void>& completed, const admin_result<void>& undone) {
  announce(/*is_driven=*/false);
  if (!completed && (progress_.switched != 0 || !progress_.failure.empty())) {
    owner_->ports_.log.write(event{severity::warning, "rollout_failed"}
                                 .with("application", progress_.target->name)
                                 .with("message", completed.error().cause.message));
  }
  for (const auto& [goal, answer] : waiters_) answer(goal == rollout_goal::undo ? undone : completed);
}

}  // namespace muster::registry
