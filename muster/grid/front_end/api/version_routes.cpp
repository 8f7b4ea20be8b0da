// The routes that list an application's versions, and deploy an earlier one.

#include <set>

#include <IceGrid/AdminTypes.h>
#include <boost/json/value_from.hpp>

#include "muster/config/number_text.hpp"
#include "muster/grid/catalog/descriptor/copies.hpp"
#include "muster/grid/catalog/rollback.hpp"
#include "muster/grid/catalog/versions.hpp"
#include "muster/grid/front_end/api/application_change.hpp"
#include "muster/grid/front_end/api/application_json.hpp"
#include "muster/grid/front_end/api/call.hpp"

namespace muster::grid::front_end::api {
namespace {

/// The program and its arguments, if `muster run` has made this version.
json::value command_of(const result<IceGrid::ApplicationDescriptor>& version) {
  if (!version || !catalog::descriptor::has_copies(*version) || version->serverTemplates.size() != 1) return nullptr;
  const auto& definition = version->serverTemplates.begin()->second.descriptor;
  const auto* server = dynamic_cast<const IceGrid::ServerDescriptor*>(definition.get());
  if (server == nullptr) return nullptr;
  auto words = server->options;
  words.insert(words.begin(), server->exe);
  return texts_json(words);
}

struct rollback {
  const catalog::application* stored;
  std::uint64_t version;
  IceGrid::ApplicationDescriptor wanted;
  catalog::descriptor::contents expanded{catalog::descriptor::expand_application(wanted)};

  [[nodiscard]] json::object summary() const {
    auto out = summarise_change(stored, wanted, expanded);
    out["version"] = version;
    out["tag"] = registry::tag_of(stored);
    return out;
  }
};

result<std::uint64_t> chosen_version(const call& asked, const catalog::application& stored) {
  if (asked.target.parameters.contains("version")) {
    const auto number = config::parse_integer(asked.parameter("version"));
    if (number && *number > 0) return static_cast<std::uint64_t>(*number);
    return fail(errc::invalid_argument, "the version must be a number from `muster app history`");
  }
  const auto versions = catalog::versions_of(stored);
  if (versions.size() > 1) return versions[versions.size() - 2].number;
  return fail(errc::not_found, "the grid keeps no earlier version of application '{}'", stored.id());
}

result<rollback> plan_rollback(const call& asked) {
  const auto stored = application_of(asked);
  const auto number = stored ? chosen_version(asked, **stored) : fail(stored.error());
  const auto starts_first = number ? asked.flag("start-first") : fail(number.error());
  if (!starts_first) return fail(starts_first.error());
  const auto choice = asked.target.parameters.contains("start-first") ? std::optional{*starts_first} : std::nullopt;
  auto wanted = catalog::descriptor_for_rollback(**stored, *number, choice);
  if (!wanted) return fail(wanted.error());
  return rollback{*stored, *number, *std::move(wanted)};
}

}  // namespace

void list_versions(const call& asked) {
  const auto stored = application_of(asked);
  if (!stored) return asked.refuse(stored.error());
  const auto versions = catalog::versions_of(**stored);
  json::array out;
  const auto rollbacks = catalog::rollbacks_of(**stored, asked.state->view.state.rollouts());
  for (const auto& [number, deployed] : versions) {
    const auto rollback = rollbacks.find(number);
    out.emplace_back(
        json::object{{"version", number},
                     {"rollback_to", rollback != rollbacks.end() ? json::value_from(rollback->second) : nullptr},
                     {"deployed", to_time_text(deployed.time_ms)},
                     {"deployed_by", text(deployed.user)},
                     {"current", number == versions.back().number},
                     {"command", asked.sees_secrets ? command_of(catalog::descriptor_of(**stored, number)) : nullptr}});
  }
  asked.answer(std::move(out));
}

void describe_rollback(const call& asked) {
  const auto planned = plan_rollback(asked);
  if (!planned) return asked.refuse(planned.error());
  auto out = planned->summary();
  out["changes"] = changed_values(planned->stored, &planned->wanted);
  asked.answer(std::move(out));
}

void roll_back(const call& asked) {
  const auto is_forced = asked.flag("force");
  auto policy = is_forced ? rolling_policy_of(asked) : fail(is_forced.error());
  const auto planned = policy ? plan_rollback(asked) : fail(policy.error());
  if (!planned) return asked.refuse(planned.error());
  const auto harmless = check_no_data_lost(lost_data(planned->stored, planned->wanted, planned->expanded), "--force");
  if (!harmless && !*is_forced) return asked.refuse(harmless.error());
  // Keep the application's stored update strategy, because the request's parameters apply only to this rollback.
  use_omitted_times(asked, policy->strategy.emplace(catalog::strategy_of(*planned->stored)), *policy);
  policy->rollout_kind = catalog::rollout_kind::rollback;
  if (!policy->expected_tag) policy->expected_tag = registry::tag_of(planned->stored);
  asked.replica.administration->sync_application(
      asked.caller, planned->wanted, *policy, [asked, summary = planned->summary()](const auto& outcome) {
        outcome ? asked.answer(summary) : asked.refuse(outcome.error().cause);
      });
}

}  // namespace muster::grid::front_end::api
