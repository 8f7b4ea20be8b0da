#include "muster/grid/registry/rollout_keeper.hpp"

#include <algorithm>

#include "muster/base/ascii.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/registry/release.hpp"

namespace muster::registry {
namespace {

constexpr std::size_t driven_rollouts_max = 64;
constexpr std::size_t announced_user_bytes_max = 256;
constexpr std::size_t rollout_id_bytes_max = 64;
constexpr duration takeover_interval = std::chrono::seconds{2};

result<void> check_new_id(const published_state& state, const std::string& id) {
  if (id.size() > rollout_id_bytes_max || !is_word_with("-_", id)) {
    return fail(errc::invalid_argument, "the id of a rollout has up to {} letters, digits, hyphens and underscores",
                rollout_id_bytes_max);
  }
  if (state.view.state.rollouts().get(id) == nullptr) return {};
  return fail(errc::already_exists, "there is a rollout '{}' already", id);
}

}  // namespace

// --- Operators ---

void rollout_keeper::begin_update(const requester& caller, const rollout_plan::shared_descriptor& target,
                                  const update_policy& policy, const done& answer) {
  const auto state = replica_.current();
  const auto& name = target->name;
  const auto* application = state->view.state.find_application(name);
  const auto driver = driver_for(name);
  if (application != nullptr && (application->rollout || (driver && !driver->record().is_restart()))) {
    return refuse_after_barrier(
        {errc::conflict,
         fmt::format("application '{}' has an unfinished rollout; use `muster app resume` or `undo`", name)},
        answer);
  }
  auto plan =
      policy.check_tag(name, application).and_then([&] { return rollout_plan::for_update(*state, target, policy); });
  // A sync that changes no server still tells whether they serve.
  const update_policy only_waits{.waits = plan && plan->record.steps.empty(),
                                 .allows_down_nodes = policy.allows_down_nodes};
  begin(caller, std::move(plan), owner_.with_wait(name, only_waits, answer));
}

void rollout_keeper::begin_restart(const requester& caller, const std::vector<std::string>& servers,
                                   const update_policy& policy, const done& answer) {
  const auto make_plan = [&] { return rollout_plan::for_restart(*replica_.current(), servers, policy); };
  begin(caller, replica_.check_all_run(release_with_rollout_log).and_then(make_plan), answer);
}

void rollout_keeper::begin(const requester& caller, result<rollout_plan> plan, const done& answer) {
  if (!plan) return refuse_after_barrier(plan.error(), answer);
  if (drivers_.size() >= driven_rollouts_max) {
    return answer(refuse({errc::limit_exceeded, fmt::format("{} rollouts are running already", driven_rollouts_max)}));
  }
  if (const auto& id = plan->record.id; !id.empty()) {
    const bool is_driven = std::ranges::any_of(drivers(), [&](const auto& one) { return one->record().id == id; });
    const auto usable =
        is_driven ? fail(errc::already_exists, "rollout '{}' is running", id) : check_new_id(*replica_.current(), id);
    if (!usable) return answer(refuse(usable.error()));
  }
  sign(plan->record, caller);
  const auto driver = add(caller, *std::move(plan));
  driver->join(caller, rollout_goal::complete, answer);
  driver->begin();
}

void rollout_keeper::resume(const requester& caller, const std::string& name, rollout_goal goal, const done& answer) {
  const auto state = replica_.current();
  const auto* application = state->view.state.find_application(name);
  const bool has_update = application != nullptr && application->rollout;
  auto driver = driver_for(name);
  if (driver && goal == rollout_goal::undo && driver->is_ending() && driver->record().failure.empty()) {
    return driver->join(caller, rollout_goal::complete, [=, this](const auto&) { resume(caller, name, goal, answer); });
  }
  if (driver && !(has_update && driver->record().is_restart())) return driver->join(caller, goal, answer);
  if (!has_update) return resume_ended(caller, name, goal, answer);

  auto plan = rollout_plan::stored_for(*state, *application);
  if (goal != rollout_goal::undo && plan.record.failure.empty()) {
    const auto checked = plan.leave_out_down_nodes(*state, goal == rollout_goal::complete_without_down_nodes);
    if (!checked) return answer(refuse(checked.error()));
  }
  sign(plan.record, caller);
  driver = add(caller, std::move(plan));
  driver->join(caller, goal, answer);
  driver->go_on();
}

void rollout_keeper::resume_ended(const requester& caller, const std::string& name, rollout_goal goal,
                                  const done& answer) {
  const auto state = replica_.current();
  const auto* application = state->view.state.find_application(name);
  const auto* last = last_update_of(state->view.state.rollouts(), name);
  const bool is_complete = last != nullptr && last->stage == catalog::rollout_stage::complete;
  const bool undoes = goal == rollout_goal::undo;
  if (application == nullptr || last == nullptr || !last->was_taken_over ||
      application->info->revision != last->revision + (is_complete ? 1 : 0)) {
    const char* advice = undoes && is_complete ? "; `muster app rollback` takes a complete one back" : "";
    return refuse_after_barrier(
        {errc::not_found, fmt::format("there is no unfinished rollout of an application '{}'{}", name, advice)},
        answer);
  }
  const bool was_undo = last->kind == catalog::rollout_kind::undo;
  if (!is_complete && (!undoes || was_undo)) {
    return refuse_after_barrier({errc::conflict, "the previous descriptor is restored, because " + last->failure},
                                answer);
  }
  if (!undoes || !is_complete || was_undo) {
    return replica_.barrier(
        [answer](const auto& proof) { answer(proof ? admin_result<void>{} : registry::refuse(proof.error())); });
  }
  auto previous = descriptor::decode_application(last->replaced);
  if (!previous) return answer(refuse(previous.error()));
  begin_update(caller, std::make_shared<const IceGrid::ApplicationDescriptor>(*std::move(previous)),
               {.rolling_delay = last->delay, .allows_down_nodes = true, .rollout_kind = catalog::rollout_kind::undo},
               answer);
}

void rollout_keeper::sign(catalog::rollout_record& record, const requester& caller) const {
  const auto state = replica_.current();
  record.stage = catalog::rollout_stage::running;
  record.user = caller.user.substr(0, announced_user_bytes_max);
  record.term = state->term.number;
  if (state->view.state.rollouts().get(record.id) != nullptr) return;
  record.begun_ms = owner_.ports_.wall_clock_ms();
  if (record.id.empty()) record.id = owner_.ports_.make_uuid();
  if (!replica_.check_all_run(release_with_rollout_log)) record.id.clear();
}

void rollout_keeper::refuse_after_barrier(error cause, const done& answer) {
  replica_.barrier([cause = std::move(cause), answer](const result<replication::serial>& proof) {
    answer(registry::refuse(proof ? cause : proof.error()));
  });
}

// --- Changes of the master ---

void rollout_keeper::keep_watching() {
  if (is_closed_) return;
  const auto state = replica_.current();
  for (const auto& driver : drivers()) driver->handle_state(*state);
  const bool is_busy = take_over(*state);
  const auto has_news = [this, owner = owner_.weak_from_this(), is_busy, log = state->view.state.rollouts()] {
    const auto alive = owner.lock();
    return !alive || is_busy || !drivers_.empty() || !replica_.current()->view.state.rollouts().is_same_as(log);
  };
  const auto deadline = next_takeover_ > replica_.sessions().strand().now() ? next_takeover_ : instant_never;
  replica_.nodes().waiters().add(has_news, deadline,
                                 [this, owner = owner_.weak_from_this()](const result<void>& waited) {
                                   if (const auto alive = owner.lock()) waited ? keep_watching() : close();
                                 });
}

bool rollout_keeper::take_over(const published_state& state) {
  const auto now = replica_.sessions().strand().now();
  const bool is_able = state.accepts_changes && state.is_serving && state.is_writable() && now >= next_takeover_;
  bool has_running = false;
  for (const auto& [record, key] : in_order(state.view.state.rollouts())) {
    if (record->stage != catalog::rollout_stage::running) continue;
    has_running = true;
    const auto drives = [&id = record->id](const shared_driver& one) { return one->record().id == id; };
    if (!is_able || std::ranges::any_of(drivers(), drives)) continue;
    const auto* application = state.view.state.find_application(record->applications.front());
    if (!record->is_restart() && (application == nullptr || !application->rollout)) continue;
    rollout_plan plan{*record, record->is_restart() ? nullptr : application->rollout->target};
    plan.record.was_taken_over = true;
    next_takeover_ = now + takeover_interval;
    owner_.ports_.log.write(event{severity::info, "rollout_taken_over"}
                                .with("application", record->applications.front())
                                .with("message", progress_text(*record)));
    add({.user = record->user}, std::move(plan))->go_on();
  }
  return has_running;
}

void rollout_keeper::close() {
  is_closed_ = true;
  for (const auto& driver : drivers()) driver->leave({errc::unavailable, "the master is shutting down"});
}

// --- The drivers ---

rollout_keeper::shared_driver rollout_keeper::add(const requester& caller, rollout_plan plan) {
  auto driver = std::make_shared<rolling_update>(owner_, caller, std::move(plan));
  drivers_.push_back(driver);
  announce();
  return driver;
}

void rollout_keeper::remove(const rolling_update& ended) {
  std::erase_if(drivers_, [&](const auto& driver) { return driver.lock().get() == &ended; });
  announce();
}

void rollout_keeper::announce() {
  std::vector<std::uint64_t> keys;
  std::vector<std::string> users;
  for (const auto& driver : drivers()) {
    if (driver->record().is_restart()) continue;
    keys.push_back(driver->row_key());
    users.push_back(driver->record().user);
  }
  replica_.set_driven_rollouts(std::move(keys), std::move(users));
  replica_.sessions().strand().post([] {});  // the next turn sends it
}

bool rollout_keeper::may_stop_server(const rolling_update& asking, const std::string& application) const {
  return std::ranges::none_of(drivers(), [&](const shared_driver& other) {
    if (other.get() == &asking) return false;
    return other->record().is_restart() ? other->is_replacing_in(application) : other->record().concerns(application);
  });
}

std::vector<rollout_keeper::shared_driver> rollout_keeper::drivers() const {
  std::vector<shared_driver> out;
  for (const auto& driver : drivers_) {
    if (auto alive = driver.lock()) out.push_back(std::move(alive));
  }
  return out;
}

rollout_keeper::shared_driver rollout_keeper::driver_for(const std::string& application) const {
  shared_driver found;
  for (const auto& driver : drivers()) {
    if (driver->record().concerns(application) && (!found || found->record().is_restart())) found = driver;
  }
  return found;
}

}  // namespace muster::registry
