#include <map>
#include <set>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/descriptor/application_part.hpp"
#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/front_end/api/application_body.hpp"
#include "muster/grid/front_end/api/application_change.hpp"
#include "muster/grid/front_end/api/application_json.hpp"
#include "muster/grid/front_end/api/call.hpp"

namespace muster::api {
namespace {

struct valid_application {
  std::shared_ptr<const IceGrid::ApplicationDescriptor> wanted;
  descriptor::contents expanded;
  std::vector<std::string> warnings;
  const catalog::application* stored;  ///< null if the application is new
};

result<valid_application> read_valid_application(const call& asked) {
  const auto default_templates = [&]() -> result<IceGrid::ApplicationDescriptor> {
    return asked.replica.administration->default_templates().map_error(
        [](const auto& refusal) { return refusal.cause; });
  };
  auto loaded = read_application_body(asked.body, {.default_templates = default_templates});
  if (!loaded) return fail(loaded.error());
  auto expanded = descriptor::expand_application(loaded->descriptor);
  if (!expanded.problems.empty()) {
    const auto parts = descriptor::parts_with_problems(loaded->descriptor);
    return fail(errc::invalid_argument, "{}", loaded->sources.with_position_of(parts.at(0), expanded.problems.front()));
  }
  adopt_defaults_of_ice_38(loaded->descriptor, expanded, asked.state->view.state);
  auto warnings = std::move(loaded->warnings);
  warnings.insert(warnings.end(), expanded.warnings.begin(), expanded.warnings.end());
  std::set<std::string> unseen;
  for (const auto& server : expanded.servers) unseen.insert(server.node);
  for (const auto& node : asked.replica.administration->seen_node_names()) unseen.erase(node);
  for (const auto& node : unseen) warnings.push_back(fmt::format("the registry has not seen a node '{}'", node));
  const auto* stored = asked.state->view.state.find_application(loaded->descriptor.name);
  return valid_application{std::make_shared<const IceGrid::ApplicationDescriptor>(std::move(loaded->descriptor)),
                           std::move(expanded), std::move(warnings), stored};
}

json::object summarise_change(const valid_application& change) {
  const descriptor::contents empty;
  const auto servers =
      descriptor::difference_of(change.stored != nullptr ? *change.stored->owned : empty, change.expanded);
  const json::object lists{{"added", texts_json(servers.added)},
                           {"removed", texts_json(servers.removed)},
                           {"changed", texts_json(servers.changed)},
                           {"restarted", texts_json(servers.restarted)},
                           {"untouched", texts_json(servers.untouched)}};
  return {{"name", text(change.wanted->name)},
          {"outcome", outcome_of(change.stored, change.wanted.get())},
          {"servers", lists},
          {"warnings", texts_json(change.warnings)}};
}

json::object summarise_rollout(const call& asked, const catalog::application& application) {
  const auto& rollout = *application.rollout;
  const auto user = asked.state->user_of_running_rollout(application);
  return {
      {"application", text(application.id())}, {"switched", rollout.switched},
      {"total", rollout.steps.size()},         {"failure", text_or_null(problems::without_secrets(rollout.failure))},
      {"running", user.has_value()},           {"begun_by", text_or_null(user.value_or(""))}};
}

json::object summarise_application(const call& asked, const catalog::application& application) {
  const auto& info = *application.info;
  json::object out{{"name", text(application.id())},
                   {"revision", info.revision},
                   {"updated", to_time_text(info.updateTime)},
                   {"updated_by", text(info.updateUser)},
                   {"servers", application.owned->servers.size()},
                   {"rollout", nullptr}};
  if (application.rollout) out["rollout"] = summarise_rollout(asked, application);
  return out;
}

}  // namespace

result<registry::update_policy> policy_of(const call& asked) {
  const auto restarts = asked.flag("restart");
  const auto waits = asked.flag("wait");
  const auto rolls = asked.flag("rolling");
  const auto is_forced = asked.flag("force");
  for (const auto* flag : {&restarts, &waits, &rolls, &is_forced}) {
    if (!*flag) return fail(flag->error());
  }
  if (asked.target.parameters.contains(*rolls ? "restart" : "delay")) {
    return fail(errc::invalid_argument, "'delay' goes only with rolling=true, and 'restart' only without it");
  }
  if (*rolls && *is_forced) return fail(errc::invalid_argument, "'force' goes only without rolling=true");
  const auto delay = parse_delay(asked.parameter("delay", restart_delay_default));
  if (!delay) return fail(delay.error());
  registry::update_policy policy{.restarts = registry::restarts::avoided,
                                 .is_reviewed = true,
                                 .waits = *waits || *rolls,
                                 .spares_rollout = !*is_forced};
  if (*rolls) policy.rolling_delay = *delay;
  if (asked.target.parameters.contains("restart")) {
    policy.restarts = *restarts ? registry::restarts::allowed : registry::restarts::refused;
  }
  return policy;
}

json::array applications_of(const call& asked) {
  std::map<std::string_view, const catalog::application*> sorted;
  for (const auto& application : asked.state->view.state.applications()) sorted[application.id()] = &application;
  json::array out;
  for (const auto& [name, application] : sorted) out.emplace_back(summarise_application(asked, *application));
  return out;
}

json::array rollouts_of(const call& asked) {
  json::array out;
  for (const auto& application : applications_of(asked)) {
    if (const auto& rollout = application.at("rollout"); !rollout.is_null()) out.push_back(rollout);
  }
  return out;
}

void list_applications(const call& asked) {
  const auto is_consistent = asked.flag("consistent");
  if (!is_consistent) return asked.refuse(is_consistent.error());
  if (!*is_consistent) return asked.answer(applications_of(asked));
  asked.replica.service.barrier([asked, list = applications_of(asked)](const result<replication::serial>& proof) {
    proof ? asked.answer(list) : asked.refuse(proof.error());
  });
}

void describe_application(const call& asked) {
  const auto* application = asked.state->view.state.find_application(asked.name);
  if (application == nullptr) {
    return asked.refuse({errc::not_found, fmt::format("there is no application '{}'", asked.name)});
  }
  auto out = summarise_application(asked, *application);
  out["problems"] = problems_of(asked, "application");
  if (asked.sees_secrets) out["descriptor"] = application_json(application->info->descriptor, *application->owned);
  asked.answer(std::move(out));
}

void validate_application(const call& asked) {
  const auto valid = read_valid_application(asked);
  if (!valid) return asked.refuse(valid.error());
  asked.answer(json::object{{"name", text(valid->wanted->name)}, {"warnings", texts_json(valid->warnings)}});
}

void diff_application(const call& asked) {
  const auto valid = read_valid_application(asked);
  if (!valid) return asked.refuse(valid.error());
  catalog::change change = catalog::sync_application{/*edit=*/{}, valid->wanted};
  if (valid->stored == nullptr) change = catalog::add_application{/*uuid=*/{}, /*edit=*/{}, valid->wanted};
  auto trial = asked.state->view.state;
  std::vector<catalog::row> rows;
  const auto applied = catalog::apply(trial, change, asked.state->serial.value() + 1, rows);
  if (!applied) return asked.refuse(applied.error());
  auto out = summarise_change(*valid);
  out["changes"] = changed_values(valid->stored, valid->wanted.get());
  asked.answer(std::move(out));
}

void sync_application(const call& asked) {
  auto policy = policy_of(asked);
  const auto valid = policy ? read_valid_application(asked) : fail(policy.error());
  if (!valid) return asked.refuse(valid.error());
  const auto answer = [asked, summary = summarise_change(*valid)](const registry::admin_result<void>& outcome) {
    outcome ? asked.answer(summary) : asked.refuse(outcome.error().cause);
  };
  auto& administration = *asked.replica.administration;
  if (valid->stored != nullptr) return administration.sync_application(asked.caller, *valid->wanted, *policy, answer);
  policy->restarts = registry::restarts::avoided;
  administration.add_application(asked.caller, *valid->wanted, *policy, answer);
}

void remove_application(const call& asked) {
  asked.replica.administration->remove_application(asked.caller, asked.name, asked.then(list_applications));
}

void resume_rollout(const call& asked) {
  asked.replica.administration->continue_rollout(asked.caller, asked.name, registry::rollout_goal::complete,
                                                 asked.then(list_applications));
}

void undo_rollout(const call& asked) {
  asked.replica.administration->continue_rollout(asked.caller, asked.name, registry::rollout_goal::undo,
                                                 asked.then(list_applications));
}

}  // namespace muster::api
