#include <map>
#include <set>

#include "muster/base/duration_text.hpp"
#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/descriptor/application_part.hpp"
#include "muster/grid/catalog/descriptor/copies.hpp"
#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/catalog/rollback.hpp"
#include "muster/grid/catalog/versions.hpp"
#include "muster/grid/front_end/api/application_body.hpp"
#include "muster/grid/front_end/api/application_change.hpp"
#include "muster/grid/front_end/api/application_json.hpp"
#include "muster/grid/front_end/api/call.hpp"
#include "muster/grid/registry/deploy/hidden_instances.hpp"

namespace muster::grid::front_end::api {
namespace {

struct valid_application {
  std::shared_ptr<const IceGrid::ApplicationDescriptor> wanted;
  catalog::descriptor::contents expanded;
  std::vector<std::string> warnings;
  const catalog::application* stored;  ///< null if the application is new
  std::vector<std::string> unknown_targets;
};

/// The environment of a program of `muster run`, or null for any other application.
std::vector<std::string>* variables_of_program(const IceGrid::ApplicationDescriptor& application) {
  if (!catalog::descriptor::has_copies(application) || application.serverTemplates.size() != 1) return nullptr;
  const auto& program = application.serverTemplates.begin()->second.descriptor;
  auto* const server = dynamic_cast<IceGrid::ServerDescriptor*>(program.get());
  return server != nullptr ? &server->envs : nullptr;
}

/// A program never loses its own user id by omission. The `muster run` of 0.9.0 would omit the variable for it.
void keep_own_user(const IceGrid::ApplicationDescriptor& stored, IceGrid::ApplicationDescriptor& wanted) {
  const auto* before = variables_of_program(stored);
  auto* after = variables_of_program(wanted);
  if (before == nullptr || after == nullptr || std::ranges::contains(*after, catalog::descriptor::own_user_variable)) {
    return;
  }
  const auto found = std::ranges::find(*before, catalog::descriptor::own_user_variable);
  if (found == before->end()) return;
  const bool follows_port = catalog::descriptor::needs_free_port(wanted) && !after->empty();
  after->insert(after->begin() + (follows_port ? 1 : 0), *found);
}

result<valid_application> read_valid_application(const call& asked) {
  const auto default_templates = [&]() -> result<IceGrid::ApplicationDescriptor> {
    return asked.replica.administration->default_templates().transform_error(
        [](const auto& refusal) { return refusal.cause; });
  };
  auto loaded = read_application_body(asked.body, {.default_templates = default_templates});
  if (!loaded) return fail(loaded.error());
  const auto* stored = asked.state->view.state.find_application(loaded->descriptor.name);
  if (stored != nullptr) keep_own_user(stored->info->descriptor, loaded->descriptor);
  auto expanded = catalog::descriptor::expand_application(loaded->descriptor);
  if (!expanded.problems.empty()) {
    const auto parts = catalog::descriptor::parts_with_problems(loaded->descriptor);
    return fail(errc::invalid_argument, "{}", loaded->sources.with_position_of(parts.at(0), expanded.problems.front()));
  }
  adopt_defaults_of_ice_38(loaded->descriptor, expanded, asked.state->view.state);
  auto warnings = std::move(loaded->warnings);
  warnings.append_range(expanded.warnings);
  std::set<std::string> unseen;
  for (const auto& server : expanded.servers) unseen.insert(server.node);
  for (const auto& node : asked.replica.administration->seen_node_names()) unseen.erase(node);
  for (const auto& node : unseen) {
    warnings.push_back(fmt::format("the registry has not seen a node '{}'; its servers run once it connects", node));
  }
  if (const auto hidden = registry::describe_hiding(*asked.state, expanded)) warnings.push_back(*hidden);
  return valid_application{std::make_shared<const IceGrid::ApplicationDescriptor>(std::move(loaded->descriptor)),
                           std::move(expanded), std::move(warnings), stored, std::move(loaded->unknown_targets)};
}

json::object summarise_sync(const valid_application& change) {
  auto out = summarise_change(change.stored, *change.wanted, change.expanded);
  out["warnings"] = texts_json(change.warnings);
  return out;
}

/// Reads the query parameters that deployments, rollbacks and restarts share, such as `delay` and `stable`.
result<registry::update_policy> common_policy_of(const call& asked, bool waits, bool rolls) {
  const auto delay = parse_delay(asked.parameter("delay", restart_delay_default));
  if (!delay) return fail(delay.error());
  const auto stable_time = parse_delay(asked.parameter("stable", "0s"));
  if (!stable_time) return fail(errc::invalid_argument, "'stable' must be a time of up to 24h, such as 30s");
  const auto allows_down = asked.flag("allow-down");
  if (!allows_down) return fail(allows_down.error());
  registry::update_policy policy{.restarts = registry::restarts::staggered,
                                 .is_reviewed = true,
                                 .waits = waits || rolls,
                                 .stable_time = *stable_time,
                                 .allows_down_nodes = *allows_down};
  if (!policy.waits && (*allows_down || *stable_time != duration{})) {
    return fail(errc::invalid_argument, "the parameters 'stable' and 'allow-down' need wait=true or rolling=true");
  }
  policy.rollout_id = asked.parameter("rollout");
  if (rolls) policy.rolling_delay = *delay;
  if (asked.target.parameters.contains("if-tag")) policy.expected_tag = asked.parameter("if-tag");
  if (asked.target.parameters.contains("strategy")) {
    const auto order = asked.parameter("strategy");
    if (!rolls || (order != "start-first" && order != "stop-first")) {
      return fail(errc::invalid_argument, "'strategy' must be start-first or stop-first, and needs rolling=true");
    }
    policy.strategy = {order == "start-first", *delay, *stable_time};
  }
  return policy;
}

json::object strategy_json(const catalog::update_strategy& strategy) {
  return {{"order", strategy.starts_first ? "start-first" : "stop-first"},
          {"delay", to_duration_text(strategy.delay)},
          {"stable", to_duration_text(strategy.stable_time)}};
}

json::object summarise_application(const call& asked, const catalog::application& application) {
  const auto& info = *application.info;
  const auto is_failing = [&](const catalog::descriptor::server_entry& server) {
    const auto* reported = asked.state->nodes.servers.find(server.id);
    return reported != nullptr && !services::problems::examine_server(*reported).empty();
  };
  return {{"name", text(application.id())},
          {"version", catalog::versions_of(application).back().number},
          {"revision", info.revision},
          {"tag", registry::tag_of(&application)},
          {"updated", to_time_text(info.updateTime)},
          {"updated_by", text(info.updateUser)},
          {"servers", application.owned->servers.size()},
          {"failing_servers", std::ranges::count_if(application.owned->servers, is_failing)},
          {"strategy", strategy_json(catalog::strategy_of(application))},
          {"rollout", summarise_rollout(asked, application)}};
}

/// Describes the rolling update in progress, so that a retried command can detect that it has already started this
/// update. Returns null if none is running.
json::value rollout_target_json(const call& asked, const catalog::application& application) {
  const auto* record = open_update_of(asked.state->view.state.rollouts(), application.id());
  if (!application.rollout || record == nullptr || record->stage != catalog::rollout_stage::running) return nullptr;
  const auto& target = *application.rollout->target;
  return json::object{{"id", text(record->id)},
                      {"delay", to_duration_text(record->delay)},
                      {"stable", to_duration_text(record->stable_time)},
                      {"descriptor", application_json(target, catalog::descriptor::expand_application(target))}};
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
    return fail(errc::invalid_argument,
                "'delay' needs rolling=true, and 'restart' cannot be combined with rolling=true");
  }
  if (*rolls && *is_forced) return fail(errc::invalid_argument, "'force' cannot be combined with rolling=true");
  return common_policy_of(asked, *waits, *rolls).transform([&](registry::update_policy policy) {
    policy.spares_rollout = !*is_forced;
    if (asked.target.parameters.contains("restart")) {
      policy.restarts = *restarts ? registry::restarts::allowed : registry::restarts::refused;
    }
    return policy;
  });
}

result<registry::update_policy> rolling_policy_of(const call& asked) {
  return common_policy_of(asked, /*waits=*/true, /*rolls=*/true);
}

void use_omitted_times(const call& asked, const catalog::update_strategy& stored, registry::update_policy& policy) {
  if (!asked.target.parameters.contains("delay")) policy.rolling_delay = stored.delay;
  if (!asked.target.parameters.contains("stable")) policy.stable_time = stored.stable_time;
}

result<const catalog::application*> application_of(const call& asked) {
  if (const auto* application = asked.state->view.state.find_application(asked.name)) return application;
  return fail(errc::not_found, "there is no application '{}'", asked.name);
}

json::object summarise_change(const catalog::application* before, const IceGrid::ApplicationDescriptor& after,
                              const catalog::descriptor::contents& expanded) {
  const catalog::descriptor::contents empty;
  const auto servers = catalog::descriptor::difference_of(before != nullptr ? *before->owned : empty, expanded);
  return {{"name", text(after.name)},
          {"outcome", outcome_of(before, &after)},
          {"servers", servers_json(servers)},
          {"deletes_data_of", texts_json(lost_data(before, after, expanded))}};
}

json::array applications_of(const call& asked) {
  std::map<std::string_view, const catalog::application*> sorted;
  const auto& stored = asked.state->view.state;
  if (!asked.target.parameters.contains("app")) {
    for (const auto& application : stored.applications()) sorted[application.id()] = &application;
  } else if (const auto* application = stored.find_application(asked.parameter("app"))) {
    sorted[application->id()] = application;
  }
  json::array out;
  for (const auto& [name, application] : sorted) out.emplace_back(summarise_application(asked, *application));
  return out;
}

void list_applications(const call& asked) {
  const auto is_consistent = asked.flag("consistent");
  if (!is_consistent) return asked.refuse(is_consistent.error());
  if (!*is_consistent) return asked.answer(applications_of(asked));
  asked.replica.runtime.barrier([asked, list = applications_of(asked)](const result<lineage::serial>& confirmed) {
    confirmed ? asked.answer(list) : asked.refuse(confirmed.error());
  });
}

void describe_application(const call& asked) {
  const auto found = application_of(asked);
  if (!found) return asked.refuse(found.error());
  const auto* application = *found;
  auto out = summarise_application(asked, *application);
  out["started_first"] = catalog::strategy_of(*application).starts_first;
  out["problems"] = problems_of(asked, "application");
  if (asked.sees_secrets) {
    out["descriptor"] = application_json(application->info->descriptor, *application->owned);
    out["rollout_target"] = rollout_target_json(asked, *application);
  }
  asked.answer(std::move(out));
}

void validate_application(const call& asked) {
  const auto valid = read_valid_application(asked);
  if (!valid) return asked.refuse(valid.error());
  asked.answer(
      json::object{{"name", text(valid->wanted->name)},
                   {"warnings", texts_json(valid->warnings)},
                   {"hides", text_or_null(registry::describe_hiding(*asked.state, valid->expanded).value_or(""))}});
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
  auto out = summarise_sync(*valid);
  out["tag"] = registry::tag_of(valid->stored);
  out["changes"] = changed_values(valid->stored, valid->wanted.get());
  asked.answer(std::move(out));
}

void sync_application(const call& asked) {
  const auto allows_loss = asked.flag("allow-data-loss");
  auto policy = allows_loss ? policy_of(asked) : fail(allows_loss.error());
  const auto valid = policy ? read_valid_application(asked) : fail(policy.error());
  if (!valid) return asked.refuse(valid.error());
  const auto intended = check_unknown_targets(valid->unknown_targets, valid->stored, valid->expanded);
  if (!intended) return asked.refuse(intended.error());
  const auto harmless =
      check_no_data_lost(lost_data(valid->stored, *valid->wanted, valid->expanded), "allow-data-loss=true");
  if (!harmless && !*allows_loss) return asked.refuse(harmless.error());
  const auto answer = [asked, summary = summarise_sync(*valid)](const registry::admin_result<void>& outcome) {
    outcome ? asked.answer(summary) : asked.refuse(outcome.error().cause);
  };
  // `muster run` decides itself which of its program's stored times apply.
  if (valid->stored != nullptr && policy->rolling_delay && !catalog::descriptor::has_copies(*valid->wanted)) {
    use_omitted_times(asked, catalog::strategy_of(*valid->stored), *policy);
  }
  auto& administration = *asked.replica.administration;
  if (valid->stored != nullptr) return administration.sync_application(asked.caller, *valid->wanted, *policy, answer);
  policy->restarts = registry::restarts::avoided;
  administration.add_application(asked.caller, *valid->wanted, *policy, answer);
}

void remove_application(const call& asked) {
  registry::update_policy policy;
  if (asked.target.parameters.contains("if-tag")) policy.expected_tag = asked.parameter("if-tag");
  asked.replica.administration->remove_application(asked.caller, asked.name, policy, asked.then(list_applications));
}

}  // namespace muster::grid::front_end::api
