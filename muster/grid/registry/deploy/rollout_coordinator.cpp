#include "muster/grid/registry/deploy/rollout_coordinator.hpp"

#include <algorithm>

#include <IceGrid/AdminTypes.h>

#include "muster/base/ascii.hpp"
#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/rollback.hpp"
#include "muster/grid/registry/deploy/hidden_instances.hpp"
#include "muster/grid/registry/deploy/restart_check.hpp"
#include "muster/grid/registry/deploy/rollout_driver.hpp"

namespace muster::grid::registry {
namespace {

constexpr std::size_t driven_rollouts_max = 64;
constexpr std::size_t announced_user_bytes_max = 256;
constexpr std::size_t rollout_id_bytes_max = 64;
constexpr duration adoption_interval = std::chrono::seconds{2};

result<void> check_new_id(const published_state& state, const std::string& id) {
  if (id.size() > rollout_id_bytes_max || !is_word_with("-_", id)) {
    return fail(errc::invalid_argument,
                "the rollout id is invalid; use at most {} letters, digits, hyphens and underscores",
                rollout_id_bytes_max);
  }
  if (state.view.state.rollouts().get(id) == nullptr) return {};
  return fail(errc::already_exists, "a rollout with the id '{}' already exists; choose another id", id);
}

rollout::record record_for(const update_policy& policy, catalog::rollout_kind kind) {
  return {.id = policy.rollout_id,
          .kind = kind,
          .allows_down_nodes = policy.allows_down_nodes,
          .delay = policy.rolling_delay.value(),
          .stable_time = policy.stable_time};
}

/// Plans the steps of a rolling update. Refuses any update that would also be refused without a rollout, and an update
/// that would have to stop the last instance of a service.
result<rollout::record> plan_update(rollout_coordinator& owner, const replica_runtime& replica,
                                    const rollout_coordinator::shared_descriptor& target, const update_policy& policy) {
  const auto state = replica.current();
  auto after = state->view.state;
  std::vector<catalog::row> rows;
  const auto applied =
      catalog::apply(after, catalog::sync_application{/*edit=*/{}, target}, state->serial.value() + 1, rows);
  if (!applied) return fail(applied.error());
  const auto& before = *state->view.state.find_application(target->name);
  const auto& new_contents = *after.find_application(target->name)->owned;
  if (auto checked = catalog::check_can_roll(*before.owned, new_contents); !checked) return fail(checked.error());
  if (auto checked = check_hides_nothing(*state, *target, policy.allows_down_nodes); !checked) {
    return fail(checked.error());
  }

  auto record = record_for(policy, policy.rollout_kind);
  record.applications = {target->name};
  record.revision = before.info->revision;
  const auto difference = catalog::descriptor::difference_of(*before.owned, new_contents);
  auto ids = difference.added;
  ids.append_range(servers_to_restart(*state, difference));
  const rollout_view grid{owner, target.get()};
  auto planned = rollout::plan(std::move(record), ids, grid);
  const auto found = planned ? rollout::predict_blocker(*planned, grid.changes(), grid) : std::nullopt;
  if (found) {
    return fail(errc::conflict, "this update cannot roll out one server at a time, because {}", to_string(*found));
  }
  return planned;
}

}  // namespace

// --- Operators ---

void rollout_coordinator::post_change(const done& answer, std::function<void()> work) {
  if (const auto allowed = changes_->may_change(); !allowed) return answer(refuse(allowed.error()));
  replica_.strand().post([this, keep_alive = shared_from_this(), answer, work = std::move(work)] {
    is_closed_ ? answer(refuse({errc::unavailable, "the master is shutting down"})) : work();
  });
}

void rollout_coordinator::update(const requester& caller, const shared_descriptor& target, const update_policy& policy,
                                 const done& answer) {
  post_change(answer, [=, this] {
    const auto state = replica_.current();
    const auto& name = target->name;
    const auto* application = state->view.state.find_application(name);
    const auto driver = driver_for(name);
    // If the previous rollout is just ending, wait for it and retry instead of rejecting the update. The caller may
    // already have seen that rollout as finished.
    if (driver && driver->core().is_ending()) {
      const auto retry = [=, this](const auto&) { update(caller, target, policy, answer); };
      return driver->join(caller, rollout::goal::complete, retry);
    }
    if (application != nullptr && (application->rollout || (driver && !driver->record().is_restart()))) {
      return refuse_after_barrier(
          {errc::conflict,
           fmt::format("application '{}' has an unfinished rollout; wait until it finishes, or if "
                       "`muster status` shows it as interrupted, use `muster app resume` or `muster app undo`",
                       name)},
          answer);
    }
    auto planned =
        policy.check_tag(name, application).and_then([&] { return plan_update(*this, replica_, target, policy); });
    // An update that restarts no server still waits until the servers are healthy. If it removes servers, that wait
    // skips the nodes that are down.
    update_policy only_waits{.waits = planned && planned->steps.empty()};
    only_waits.allows_down_nodes = only_waits.waits && (rollout::skips_down_nodes(*planned) ||
                                                        !rollout_view{*this, target.get()}.changes().removed.empty());
    begin(caller, std::move(planned), {.target = target, .strategy = policy.strategy_to_store(application, *target)},
          changes_->with_wait(name, only_waits, answer));
  });
}

void rollout_coordinator::restart(const requester& caller, const std::vector<std::string>& servers,
                                  const update_policy& policy, const done& answer) {
  post_change(answer, [=, this] {
    const rollout_view grid{*this, /*target=*/nullptr};
    auto planned = rollout::plan(record_for(policy, catalog::rollout_kind::restart), servers, grid);
    // Store a rejected restart as a failed rollout. If the command-line client found no rollout record, it would
    // conclude that it must restart the servers itself.
    const auto found = planned ? rollout::predict_blocker(*planned, /*changes=*/{}, grid) : std::nullopt;
    if (found) planned->failure = to_string(*found);
    begin(caller, std::move(planned), /*update=*/{}, answer);
  });
}

void rollout_coordinator::begin(const requester& caller, result<rollout::record> planned, catalog::rollout update,
                                const done& answer) {
  if (!planned) return refuse_after_barrier(planned.error(), answer);
  if (drivers_.size() >= driven_rollouts_max) {
    return answer(refuse({errc::limit_exceeded, fmt::format("{} rollouts are already running; wait until one finishes",
                                                            driven_rollouts_max)}));
  }
  if (const auto& id = planned->id; !id.empty()) {
    const auto usable =
        drives(id) ? fail(errc::already_exists, "rollout '{}' is running; choose another id for a new rollout", id)
                   : check_new_id(*replica_.current(), id);
    if (!usable) return answer(refuse(usable.error()));
  }
  sign(*planned, caller);
  const auto driver = add(caller, *std::move(planned), std::move(update));
  driver->core().begin();
  driver->join(caller, rollout::goal::complete, answer);
}

void rollout_coordinator::resume(const requester& caller, const std::string& name, rollout::goal wanted,
                                 const done& answer) {
  post_change(answer, [=, this] {
    const auto state = replica_.current();
    const auto* application = state->view.state.find_application(name);
    const auto stored = application != nullptr && application->rollout ? *application->rollout : catalog::rollout{};
    auto driver = driver_for(name);
    if (driver && undoes(wanted) && driver->core().is_ending() &&
        driver->core().current_direction() == rollout::direction::forward) {
      return driver->join(caller, rollout::goal::complete,
                          [=, this](const auto&) { resume(caller, name, wanted, answer); });
    }
    if (driver && !(stored.target && driver->record().is_restart())) return driver->join(caller, wanted, answer);

    auto record = application != nullptr ? unfinished_record(state->view.state.rollouts(), *application) : std::nullopt;
    if (!record) return resume_ended(caller, name, wanted, answer);
    if (!undoes(wanted) && rollout::stored_direction(*record) == rollout::direction::forward) {
      const auto checked =
          rollout::leave_out_down_nodes(*record, allows_down(wanted), rollout_view{*this, stored.target.get()});
      if (!checked) return answer(refuse(checked.error()));
    }
    sign(*record, caller);
    driver = add(caller, *std::move(record), stored);
    driver->core().resume();
    driver->join(caller, wanted, answer);
  });
}

void rollout_coordinator::resume_ended(const requester& caller, const std::string& name, rollout::goal wanted,
                                       const done& answer) {
  const auto state = replica_.current();
  const auto* application = state->view.state.find_application(name);
  const auto* last = last_update_of(state->view.state.rollouts(), name);
  const bool is_complete = last != nullptr && last->stage == catalog::rollout_stage::complete;
  const bool undoes = rollout::undoes(wanted);
  if (application == nullptr || last == nullptr || !last->was_taken_over ||
      application->info->revision != last->revision + (is_complete ? 1 : 0)) {
    const char* advice = undoes && is_complete ? "; to revert a completed rollout, use `muster app rollback`" : "";
    return refuse_after_barrier(
        {errc::not_found, fmt::format("there is no unfinished rollout of an application '{}'{}", name, advice)},
        answer);
  }
  const bool was_undo = last->kind == catalog::rollout_kind::undo;
  if (!is_complete && (!undoes || was_undo)) {
    return refuse_after_barrier({errc::conflict, "the update was rolled back, because " + last->failure}, answer);
  }
  if (!undoes || !is_complete || was_undo) {
    return replica_.barrier([answer](const auto& confirmed) {
      answer(confirmed ? admin_result<void>{} : registry::refuse(confirmed.error()));
    });
  }
  auto previous = catalog::descriptor::decode_application(last->replaced);
  if (!previous) return answer(refuse(previous.error()));
  const auto strategy = application->strategy.value_or(catalog::update_strategy{.delay = last->delay});
  if (application->strategy) catalog::choose_ids(*application, strategy.starts_first, *previous);
  update(caller, std::make_shared<const IceGrid::ApplicationDescriptor>(*std::move(previous)),
         {.rolling_delay = strategy.delay,
          .stable_time = strategy.stable_time,
          .allows_down_nodes = allows_down(wanted),
          .expected_tag = tag_of(application),
          .rollout_kind = catalog::rollout_kind::undo},
         answer);
}

void rollout_coordinator::sign(rollout::record& record, const requester& caller) const {
  const auto state = replica_.current();
  record.stage = catalog::rollout_stage::running;
  record.user = caller.user.substr(0, announced_user_bytes_max);
  record.term = state->term.number;
  if (state->view.state.rollouts().get(record.id) != nullptr) return;
  record.begun_ms = changes_->dependencies().wall_clock_ms();
  if (record.id.empty()) record.id = changes_->dependencies().make_uuid();
}

void rollout_coordinator::refuse_after_barrier(error cause, const done& answer) {
  replica_.barrier([cause = std::move(cause), answer](const result<lineage::serial>& confirmed) {
    answer(registry::refuse(confirmed ? cause : confirmed.error()));
  });
}

// --- Changes of the master ---

void rollout_coordinator::take_over() {
  replica_.strand().post([this, keep_alive = shared_from_this()] { keep_watching(); });
}

void rollout_coordinator::leave() {
  replica_.strand().post([this, keep_alive = shared_from_this()] { close(); });
}

void rollout_coordinator::keep_watching() {
  if (is_closed_) return;
  const auto state = replica_.current();
  const bool has_running = adopt_running(*state);
  auto deadline = next_adoption_ > replica_.strand().now() ? next_adoption_ : instant_never;
  for (const auto& driver : std::vector{drivers_}) {
    driver->advance();
    deadline = std::min(deadline, driver->core().next_deadline());
  }
  const auto has_update = [this, owner = weak_from_this(), has_running, log = state->view.state.rollouts()] {
    const auto alive = owner.lock();
    return !alive || has_running || !drivers_.empty() || !replica_.current()->view.state.rollouts().is_same_as(log);
  };
  replica_.nodes().waiters().add(has_update, deadline, [this, owner = weak_from_this()](const result<void>& waited) {
    if (const auto alive = owner.lock()) waited ? keep_watching() : close();
  });
}

bool rollout_coordinator::adopt_running(const published_state& state) {
  const auto now = replica_.strand().now();
  const bool is_able = state.accepts_changes && state.is_serving && state.is_writable() &&
                       !state.may_have_been_replaced() && now >= next_adoption_;
  bool has_running = false;
  for (const auto& [stored, key] : in_order(state.view.state.rollouts())) {
    if (stored->stage != catalog::rollout_stage::running) continue;
    has_running = true;
    if (!is_able || drives(stored->id)) continue;
    const auto* application = state.view.state.find_application(stored->applications.front());
    if (!stored->is_restart() && (application == nullptr || !application->rollout)) continue;
    auto record = *stored;
    record.was_taken_over = true;
    next_adoption_ = now + adoption_interval;
    changes_->dependencies().log.write(event{severity::info, "rollout_taken_over"}
                                           .with("application", record.applications.front())
                                           .with("message", progress_text(record)));
    add({.user = record.user}, record, record.is_restart() ? catalog::rollout{} : *application->rollout)
        ->core()
        .resume();
  }
  return has_running;
}

void rollout_coordinator::close() {
  is_closed_ = true;
  for (const auto& driver : std::vector{drivers_}) {
    driver->core().abandon({errc::unavailable, "the master is shutting down"});
    driver->advance();
  }
}

// --- The drivers ---

rollout_coordinator::shared_driver rollout_coordinator::add(const requester& caller, rollout::record record,
                                                            catalog::rollout update) {
  drivers_.push_back(std::make_shared<rollout_driver>(*this, caller, std::move(record), std::move(update)));
  announce();
  return drivers_.back();
}

bool rollout_coordinator::remove(const rollout_driver& ended) {
  if (std::erase_if(drivers_, [&](const auto& driver) { return driver.get() == &ended; }) == 0) return false;
  announce();
  return true;
}

void rollout_coordinator::announce() {
  replica_.edit_report([this](replica_report& report) {
    report.rollouts.clear();
    for (const auto& driver : drivers_) {
      const auto& record = driver->record();
      report.rollouts.push_back({record.id, driver->row_key(), record.user, driver->core().wait_reason()});
    }
  });
}

bool rollout_coordinator::is_busy(const rollout_driver* asking, const std::string& application) const {
  return std::ranges::any_of(drivers_, [&](const shared_driver& other) {
    const auto& record = other->record();
    return other.get() != asking &&
           (record.is_restart() ? other->core().is_replacing_in(application) : record.concerns(application));
  });
}

std::vector<rollout::disruption> rollout_coordinator::disruptions_except(const rollout_driver* asking) const {
  std::vector<rollout::disruption> out;
  for (const auto& driver : drivers_) {
    if (driver.get() != asking) out.push_back(driver->core().pending_disruption());
  }
  return out;
}

std::set<std::string> rollout_coordinator::servers_bound_for(const std::string& node) const {
  std::set<std::string> out;
  for (const auto& driver : drivers_) {
    if (const auto server = driver->core().server_bound_for(node)) out.insert(*server);
  }
  return out;
}

bool rollout_coordinator::drives(const std::string& id) const {
  return std::ranges::any_of(drivers_, [&](const shared_driver& one) { return one->record().id == id; });
}

rollout_coordinator::shared_driver rollout_coordinator::driver_for(const std::string& application) const {
  shared_driver found;
  for (const auto& driver : drivers_) {
    if (driver->record().concerns(application) && (!found || found->record().is_restart())) found = driver;
  }
  return found;
}

}  // namespace muster::grid::registry
