#include "muster/grid/catalog/transfer/restore_plan.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>
#include <utility>

#include <IceGrid/AdminTypes.h>

#include "muster/base/shell_word.hpp"
#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/rollback.hpp"
#include "muster/grid/catalog/service_codec.hpp"

namespace muster::grid::catalog::transfer {
namespace {

using step_kind = restore_step::kind;
using step_action = restore_step::action;
using restore_steps = std::vector<restore_step>;

/// Returns `other` with the server ids that the `muster run` copies have in `current`. Start-first updates alternate
/// between ids such as `web-1` and `web-1b`, and a restore must ignore that difference.
IceGrid::ApplicationDescriptor with_ids_of(const catalog::application& current, IceGrid::ApplicationDescriptor other) {
  choose_ids(current, /*starts_first=*/false, other);
  return other;
}

bool is_or_becomes(const catalog::application& current, const IceGrid::ApplicationDescriptor& saved) {
  const auto& latest = current.rollout ? *current.rollout->target : current.info->descriptor;
  return descriptor::encode(with_ids_of(current, latest)) == descriptor::encode(with_ids_of(current, saved));
}

result<void> plan_application(const state& current, const catalog::application& saved, restore_steps& out) {
  const auto wanted = std::make_shared<IceGrid::ApplicationDescriptor>(saved.info->descriptor);
  const auto* const now = current.find_application(wanted->name);
  const bool is_same = now != nullptr && is_or_becomes(*now, *wanted);
  if (!is_same && !saved.owned->problems.empty()) {
    out.push_back({step_kind::application, step_action::skip, wanted->name, /*changes=*/{}});
    return {};
  }
  if (now == nullptr) {
    out.push_back({step_kind::application,
                   step_action::add,
                   wanted->name,
                   {add_application{saved.info->uuid, /*edit=*/{}, wanted, saved.strategy}}});
    return {};
  }
  if (now->rollout && (!is_same || !now->rollout->failure.empty())) {
    return fail(errc::conflict,
                "application '{}' has an unfinished rollout; wait until it finishes, or run `muster app undo {}`",
                wanted->name, shell_word(wanted->name));
  }
  if (is_same && !now->rollout) return {};
  const auto present = descriptor::expand_application(now->info->descriptor);
  auto removed = descriptor::deleted_data(now->rollout ? present : *now->owned,
                                          descriptor::expand_application(with_ids_of(*now, *wanted)));
  choose_ids(*now, strategy_of(*now).starts_first, *wanted);
  out.push_back({step_kind::application,
                 step_action::change,
                 wanted->name,
                 {sync_application{/*edit=*/{}, wanted}},
                 std::move(removed)});
  return {};
}

/// Finds an object that was registered directly. Returns null if the object is missing or an application deploys it.
const catalog::object* find_registered(const state& stored, identity_view id) {
  const auto* const found = stored.find_object(id);
  return found != nullptr && !found->is_deployed() ? found : nullptr;
}

void plan_objects(const state& current, const state& saved, restore_steps& out) {
  for (const auto& object : saved.objects()) {
    const auto* const now = find_registered(current, object.identity());
    const bool keeps_type = now != nullptr && now->type() == object.type();
    if (object.is_deployed() || (keeps_type && std::ranges::equal(now->proxy(), object.proxy()))) continue;
    auto proxy = encoded_proxy::read(object.proxy()).value();
    std::vector<catalog::change> changes;
    if (keeps_type) {
      changes.emplace_back(update_object{std::move(proxy)});
    } else {
      if (now != nullptr) changes.emplace_back(remove_object{to_identity(object.identity())});
      changes.emplace_back(add_object{std::string{object.type()}, std::move(proxy)});
    }
    out.push_back({step_kind::object, now != nullptr ? step_action::change : step_action::add,
                   to_text(object.identity()), std::move(changes)});
  }
  for (const auto& object : current.objects()) {
    if (object.is_deployed() || find_registered(saved, object.identity()) != nullptr) continue;
    out.push_back({step_kind::object,
                   step_action::remove,
                   to_text(object.identity()),
                   {remove_object{to_identity(object.identity())}}});
  }
}

/// The edits that recreate an external node: one for the node itself, and one for each of its instances.
std::vector<register_external> registrations_of(const hosted& content) {
  auto [host, instances] = listing_of(content);
  const auto take_checks = [](const std::string& instance, std::vector<service_check>& checks) {
    std::vector<put_check> taken;
    for (auto& check : std::exchange(checks, {})) taken.push_back({instance, std::move(check)});
    return taken;
  };
  auto own_checks = take_checks(/*instance=*/{}, host.checks);
  std::vector<register_external> out{{.host = host, .checks = std::move(own_checks)}};
  for (auto& record : instances) {
    auto checks = take_checks(record.instance.id, record.checks);
    out.push_back({host, /*keeps_host=*/true, std::move(record), std::move(checks)});
  }
  return out;
}

void plan_node(const state& current, const hosted& saved, restore_steps& out) {
  const std::string& name = saved.host->name;
  const auto* const now = current.services().external_hosts.get(name);
  restore_step step{step_kind::node, now != nullptr ? step_action::change : step_action::add, name, /*changes=*/{}};
  std::set<std::string> saved_checks;
  for (const auto& edit : registrations_of(saved)) {
    for (const auto& one : edit.checks) saved_checks.insert(one.check.definition.id);
    catalog::change change = change_services{.edit = edit};
    if (!changes_nothing(current, change)) step.changes.push_back(std::move(change));
  }
  const auto remove = [&](const std::string& instance, const std::string& check) {
    step.changes.emplace_back(change_services{.edit = deregister_external{name, instance, check}});
    step.removed_parts.push_back(fmt::format("{} '{}'", check.empty() ? "instance" : "check", instance + check));
  };
  for (const auto& edit : now != nullptr ? registrations_of(now->content) : std::vector<register_external>{}) {
    if (edit.instance && saved.instances.get(edit.instance->instance.id) == nullptr) {
      remove(edit.instance->instance.id, /*check=*/{});
      continue;
    }
    for (const auto& one : edit.checks) {
      if (!saved_checks.contains(one.check.definition.id)) remove(/*instance=*/{}, one.check.definition.id);
    }
  }
  if (!step.changes.empty()) out.push_back(std::move(step));
}

result<void> plan_all(const state& current, const state& saved, restore_steps& out) {
  for (const auto& application : saved.applications()) {
    if (auto planned = plan_application(current, application, out); !planned) return planned;
  }
  for (const auto& application : current.applications()) {
    const std::string name{application.id()};
    if (saved.find_application(name) == nullptr) {
      out.push_back({step_kind::application, step_action::remove, name, {remove_application{name}}});
    }
  }
  plan_objects(current, saved, out);
  for (const auto& node : saved.services().external_hosts) plan_node(current, node.value.content, out);
  for (const auto& node : current.services().external_hosts) {
    const std::string name{node.id()};
    if (saved.services().external_hosts.get(name) != nullptr) continue;
    out.push_back({step_kind::node, step_action::remove, name, {change_services{.edit = deregister_external{name}}}});
  }
  return {};
}

/// Orders the steps by a dry run. A step that fails is retried after the others, because it may need a name that a
/// later step frees, or a group that a later step adds.
result<restore_steps> in_dependency_order(state rehearsed, restore_steps open) {
  std::uint64_t serial = std::uint64_t{1} << 62U;  // large enough not to collide with any existing row key
  const auto rehearse = [&](const restore_step& step) -> result<void> {
    auto next = rehearsed;
    std::vector<row> unused_rows;
    for (const auto& change : step.changes) {
      const auto applied = apply(next, change, ++serial, unused_rows);
      if (!applied) return fail(errc::conflict, "'{}' cannot be restored: {}", step.subject, applied.error().message);
    }
    rehearsed = std::move(next);
    return {};
  };
  restore_steps out;
  out.reserve(open.size());
  while (!open.empty()) {
    const std::size_t count = open.size();
    for (auto& step : std::exchange(open, {})) (rehearse(step) ? out : open).push_back(std::move(step));
    if (open.size() == count) return fail(rehearse(open.front()).error());
  }
  return out;
}

}  // namespace

result<std::vector<restore_step>> plan_restore(const state& current, const state& saved,
                                               const std::optional<std::string>& application) {
  const auto* const chosen = application ? saved.find_application(*application) : nullptr;
  if (application && chosen == nullptr) {
    return fail(errc::not_found, "the backup has no application '{}'", *application);
  }
  restore_steps steps;
  const auto planned = chosen != nullptr ? plan_application(current, *chosen, steps) : plan_all(current, saved, steps);
  if (!planned) return fail(planned.error());
  // Applications come after objects and nodes, because their programs may need those when they start.
  std::ranges::sort(steps, {}, [](const restore_step& step) {
    return std::tuple{step.verb == step_action::remove, step.subject_kind == step_kind::application, step.subject_kind,
                      std::string_view{step.subject}};
  });
  return in_dependency_order(current, std::move(steps));
}

}  // namespace muster::grid::catalog::transfer
