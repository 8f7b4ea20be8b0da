// The routes that list, resume and undo rollouts, and begin a rolling restart.

#include "muster/grid/front_end/api/application_json.hpp"
#include "muster/grid/front_end/api/call.hpp"
#include "muster/grid/services/problems/redaction.hpp"

namespace muster::grid::front_end::api {
namespace {

/// Whether the rollout is paused until a slave confirms that this master has not been replaced by another one.
bool awaits_slaves(const registry::published_state& state, const catalog::rollout_record& record) {
  if (record.stage != catalog::rollout_stage::running || !state.may_have_been_replaced()) return false;
  const auto* master = state.replicas->find(state.master_name);
  return master == nullptr || std::ranges::count(master->rollouts, record.id, &registry::driven_rollout::id) == 0;
}

json::value reason_to_wait(const call& asked, const catalog::rollout_record* record) {
  if (record == nullptr) return nullptr;
  const auto* master = asked.state->replicas->find(asked.state->master_name);
  for (const auto& one : master != nullptr ? master->rollouts : std::vector<registry::driven_rollout>{}) {
    if (one.id == record->id && !one.wait.empty()) return text(one.wait);
  }
  if (!awaits_slaves(*asked.state, *record)) return nullptr;
  return "this master has restarted and may have been replaced, so the rollout waits for a slave to confirm the "
         "master, or for `muster app resume`";
}

/// Whether a master is driving the rollout now.
bool is_driven(const registry::published_state& state, const catalog::rollout_record& record) {
  if (record.has_ended()) return false;
  if (record.is_restart()) return state.is_writable() && !awaits_slaves(state, record);
  const auto* application = state.view.state.find_application(record.applications.front());
  return application != nullptr && state.user_of_running_rollout(*application).has_value();
}

json::object summarise_record(const call& asked, const catalog::rollout_record& record) {
  return {{"application", text(fmt::to_string(fmt::join(record.applications, ",")))},
          {"switched", record.switched},
          {"total", record.steps.size()},
          {"failure", text_or_null(services::problems::read_failure(record.failure).summary)},
          {"running", is_driven(*asked.state, record)},
          {"waiting", reason_to_wait(asked, &record)},
          {"begun_by", text_or_null(record.user)},
          {"kind", to_string(record.kind)},
          {"id", text(record.id)}};
}

json::object describe_record(const call& asked, const catalog::rollout_record& record) {
  const auto shown = [&](const std::string& failure) {
    return text_or_null(asked.sees_secrets ? failure : services::problems::read_failure(failure).summary);
  };
  json::array steps;
  for (const auto& step : record.steps) {
    json::array failures;
    for (const auto& failure : step.failures) failures.push_back(shown(failure));
    steps.emplace_back(json::object{{"server", text(step.server)}, {"failures", std::move(failures)}});
  }
  auto out = summarise_record(asked, record);
  out["failure"] = shown(record.failure);
  out["state"] = to_string(record.stage);
  out["begun"] = to_time_text(record.begun_ms);
  const auto* application = asked.state->view.state.find_application(record.applications.front());
  out["changed_since"] = application == nullptr || application->info->updateTime > record.begun_ms;
  out["taken_over"] = record.was_taken_over;
  out["steps"] = std::move(steps);
  out["left_out"] = texts_json(record.left_out);
  return out;
}

}  // namespace

json::value summarise_rollout(const call& asked, const catalog::application& application) {
  if (!application.rollout) return nullptr;
  const auto& rollout = *application.rollout;
  const auto* record = open_update_of(asked.state->view.state.rollouts(), application.id());
  const auto user = asked.state->user_of_running_rollout(application);
  return json::object{
      {"application", text(application.id())},
      {"switched", rollout.switched},
      {"total", rollout.steps.size()},
      {"failure",
       text_or_null(services::problems::read_failure(record != nullptr ? record->failure : rollout.failure).summary)},
      {"running", user.has_value()},
      {"waiting", reason_to_wait(asked, record)},
      {"begun_by", text_or_null(user.value_or(""))},
      {"kind", to_string(record != nullptr ? record->kind : catalog::rollout_kind::update)},
      {"id", text_or_null(record != nullptr ? record->id : "")}};
}

json::array restarts_of(const call& asked) {
  json::array out;
  for (const auto& [record, key] : in_order(asked.state->view.state.rollouts())) {
    if (record->is_restart() && !record->has_ended()) out.emplace_back(summarise_record(asked, *record));
  }
  return out;
}

json::array rollouts_of(const call& asked) {
  json::array out;
  for (const auto& application : applications_of(asked)) {
    if (const auto& rollout = application.at("rollout"); !rollout.is_null()) out.push_back(rollout);
  }
  for (auto& restart : restarts_of(asked)) out.push_back(std::move(restart));
  return out;
}

void list_rollouts(const call& asked) {
  const auto application = asked.parameter("app");
  if (!application.empty() && asked.state->view.state.find_application(application) == nullptr) {
    return asked.refuse({errc::not_found, fmt::format("there is no application '{}'", application)});
  }
  json::array out;
  for (const auto& [record, key] : in_order(asked.state->view.state.rollouts())) {
    if (asked.parameter("rollout", record->id) != record->id) continue;
    if (application.empty() || record->concerns(application)) out.emplace_back(describe_record(asked, *record));
  }
  asked.answer(std::move(out));
}

void roll_restart(const call& asked) {
  const auto is_given = [&](const char* key) { return asked.target.parameters.contains(key); };
  if (std::ranges::none_of(std::array{"id", "node", "app", "group"}, is_given)) {
    return asked.refuse(
        {errc::invalid_argument, "the request selects no servers; give the parameter 'id', 'node', 'app' or 'group'"});
  }
  const auto policy = rolling_policy_of(asked);
  const auto servers = policy ? selected_servers(asked) : fail(policy.error());
  if (!servers) return asked.refuse(servers.error());
  const auto answer = [asked, ids = *servers](const registry::admin_result<void>& outcome) {
    outcome ? asked.answer(json::object{{"servers", texts_json(ids)}}) : asked.refuse(outcome.error().cause);
  };
  asked.replica.administration->rollouts().restart(asked.caller, *servers, *policy, answer);
}

void resume_rollout(const call& asked) {
  using enum rollout::goal;
  const auto allows_down = asked.flag("allow-down");
  if (!allows_down) return asked.refuse(allows_down.error());
  asked.replica.administration->rollouts().resume(
      asked.caller, asked.name, *allows_down ? complete_without_down_nodes : complete, asked.then(list_applications));
}

void undo_rollout(const call& asked) {
  using enum rollout::goal;
  const auto allows_down = asked.flag("allow-down");
  if (!allows_down) return asked.refuse(allows_down.error());
  asked.replica.administration->rollouts().resume(
      asked.caller, asked.name, *allows_down ? undo_without_down_nodes : undo, asked.then(list_applications));
}

}  // namespace muster::grid::front_end::api
