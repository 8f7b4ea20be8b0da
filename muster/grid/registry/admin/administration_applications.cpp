#include <utility>
#include <variant>

#include "muster/grid/catalog/descriptor/expand_server.hpp"
#include "muster/grid/catalog/descriptor/update.hpp"
#include "muster/grid/registry/admin/administration.hpp"
#include "muster/grid/registry/deploy/hidden_instances.hpp"
#include "muster/grid/registry/deploy/kept_servers.hpp"
#include "muster/grid/registry/deploy/restart_check.hpp"

// Requests about applications, and the update lock, which lets one session keep others from changing applications.
namespace muster::grid::registry {
namespace {

template <typename T>
std::shared_ptr<const T> share(T value) {
  return std::make_shared<const T>(std::move(value));
}

result<const catalog::application*> find_application(const published_state& state, const std::string& name) {
  if (const auto* application = state.view.state.find_application(name)) return application;
  return fail(errc::not_found, "no application is named `{}'", name);
}

result<void> check_no_running_rollout(const published_state& state, const std::string& name) {
  const auto* application = state.view.state.find_application(name);
  const auto user = application != nullptr ? state.user_of_running_rollout(*application) : std::nullopt;
  if (!user) return {};
  return fail(errc::conflict,
              "application '{}' has a running rollout, begun by '{}', and {}; wait until it finishes, use `muster app "
              "undo`, or force the change",
              name, *user, progress_text(*application->rollout));
}

/// Whether the application has files for IcePatch2 to distribute. Variables are substituted first, because an
/// `icepatch` attribute that expands to an empty string turns distribution off.
bool has_distribution(const IceGrid::ApplicationDescriptor& application) {
  if (application.distrib.icepatch.empty()) return false;
  catalog::descriptor::expansion_state expansion;
  return !catalog::descriptor::expand_distribution({application, expansion}, application.distrib).icepatch.empty();
}

admin_result<void> check_no_distribution(const std::string& application, bool application_has_files,
                                         const IceGrid::ServerDescriptor& server) {
  if (server.distrib.icepatch.empty() && !(application_has_files && server.applicationDistrib)) return {};
  return refuse({errc::unsupported, fmt::format("server `{}' of application `{}' has a distribution, but Muster does "
                                                "not support IcePatch2; install the files on the node by other means",
                                                server.id, application)},
                admin_failure::not_patched);
}

}  // namespace

// --- The update lock ---

void administration::start_update(const requester& caller, admin_answer<std::int32_t> answer) {
  auto& replica = ports_.runtime;
  replica.sessions().acquire_lock(caller.id, [&replica, answer = std::move(answer)](const auto& outcome) {
    if (!outcome) return answer(refuse_access(outcome.error()));
    // The session will read, modify and write back applications, so it must first see the changes that other
    // sessions have already proposed. `barrier` waits until those changes are visible.
    // On a slave it fails, but there are no proposals to wait for there.
    replica.barrier([&replica, answer](const auto&) { answer(replica.observers().feed().application_serial()); });
  });
}

void administration::finish_update(const requester& caller, done answer) {
  ports_.runtime.sessions().release_lock(caller.id, [answer = std::move(answer)](const auto& outcome) {
    outcome ? answer({}) : answer(refuse_access(outcome.error()));
  });
}

// --- Changes ---

void administration::add_application(const requester& caller, IceGrid::ApplicationDescriptor application,
                                     const update_policy& policy, done answer) {
  catalog::add_application change{ports_.make_uuid(), changes_->make_edit_stamp(caller), share(std::move(application))};
  change.strategy = policy.strategy_to_store(/*stored=*/nullptr, *change.descriptor);
  change_application(caller, change.descriptor->name, change, policy, std::move(answer));
}

void administration::sync_application(const requester& caller, IceGrid::ApplicationDescriptor application,
                                      const update_policy& policy, done answer) {
  const catalog::sync_application change{.edit = changes_->make_edit_stamp(caller),
                                         .descriptor = share(std::move(application)),
                                         .strategy = policy.strategy};
  const auto chosen = with_staggered_restarts(*ports_.runtime.current(), *change.descriptor, policy);
  if (!chosen.rolling_delay) {
    return change_application(caller, change.descriptor->name, change, policy, std::move(answer));
  }
  rollouts_->update(caller, change.descriptor, chosen, answer);
}

void administration::update_application(const requester& caller, IceGrid::ApplicationUpdateDescriptor update,
                                        const update_policy& policy, done answer) {
  const catalog::update_application change{changes_->make_edit_stamp(caller), share(std::move(update))};
  change_application(caller, change.update->name, change, policy, std::move(answer));
}

void administration::remove_application(const requester& caller, const std::string& name, const update_policy& policy,
                                        done answer) {
  const auto remove = [weak = weak_from_this(), caller, name, policy,
                       answer = std::move(answer)](const admin_result<void>& prepared) {
    if (!prepared) return answer(prepared);
    const auto self = weak.lock();
    if (!self) return answer(refuse({errc::unavailable, "this replica is shutting down"}));
    self->change_application(caller, name, catalog::remove_application{name}, policy, answer);
  };
  if (policy.expected_tag || !is_only_kept(*ports_.runtime.current(), name)) return remove({});
  // The database lacks the application, but nodes still run its servers. They stop these servers only after a committed
  // change of the application, so first deploy it without servers, and then remove it.
  IceGrid::ApplicationDescriptor without_servers;
  without_servers.name = name;
  add_application(caller, std::move(without_servers), /*policy=*/{}, remove);
}

void administration::instantiate_server(const requester& caller, const std::string& application,
                                        const std::string& node, IceGrid::ServerInstanceDescriptor instance,
                                        done answer) {
  auto make_change = [stamp = changes_->make_edit_stamp(caller), application, node,
                      instance = std::move(instance)](const published_state& state) -> result<catalog::change> {
    const auto found = find_application(state, application);
    if (!found) return fail(found.error());
    auto update = catalog::descriptor::make_instance_update((*found)->info->descriptor, node, instance);
    if (!update) return fail(update.error());
    return catalog::update_application{stamp, share(*std::move(update))};
  };
  changes_->enqueue(
      {caller, application, /*policy=*/{}, change_queue::kind::reads_state, std::move(make_change), std::move(answer)});
}

void administration::change_application(const requester& caller, const std::string& name, catalog::change change,
                                        const update_policy& policy, done answer) {
  auto make_change = [name, change = std::move(change),
                      policy](const published_state& state) -> result<catalog::change> {
    if (auto same = policy.check_tag(name, state.view.state.find_application(name)); !same) return fail(same.error());
    if (policy.spares_rollout && std::holds_alternative<catalog::sync_application>(change)) {
      if (const auto checked = check_no_running_rollout(state, name); !checked) return fail(checked.error());
    }
    const auto* added = std::get_if<catalog::add_application>(&change);
    if (added != nullptr && policy.rolling_delay) {
      const auto checked = check_spares_kept_servers(state, *added->descriptor, policy.allows_down_nodes);
      if (!checked) return fail(checked.error());
    }
    // IceGrid's own operations are not reviewed, and never refuse for this reason.
    const auto* synced = std::get_if<catalog::sync_application>(&change);
    if (policy.is_reviewed && (added != nullptr || synced != nullptr)) {
      const auto& target = added != nullptr ? *added->descriptor : *synced->descriptor;
      const auto checked = check_hides_nothing(state, target, policy.allows_down_nodes);
      if (!checked) return fail(checked.error());
    }
    if (policy.restarts != restarts::refused) return change;
    return check_no_restart(state, name, change).transform([&] { return change; });
  };
  const bool is_plain = policy.restarts == restarts::allowed && !policy.is_reviewed && !policy.expected_tag;
  const auto kind = is_plain ? change_queue::kind::independent : change_queue::kind::exclusive;
  changes_->enqueue(
      {caller, name, policy, kind, std::move(make_change), changes_->with_wait(name, policy, std::move(answer))});
}

// --- Requests that change nothing ---

admin_result<std::shared_ptr<const IceGrid::ApplicationInfo>> administration::application_info(
    const std::string& name) const {
  const auto state = ports_.runtime.current();
  const auto application = find_application(*state, name);
  if (!application) return refuse_application(name, application.error());
  return (*application)->info;
}

admin_result<IceGrid::ApplicationDescriptor> administration::default_templates() const {
  if (settings_.default_templates.empty()) {
    return refuse({errc::not_found,
                   "no default templates configured: set IceGrid.Registry.DefaultTemplates to the path of an XML file "
                   "with templates"});
  }
  auto templates = ports_.read_templates(settings_.default_templates);
  if (!templates) {
    return refuse({templates.error().code, "IceGrid.Registry.DefaultTemplates: " + templates.error().message});
  }
  return *std::move(templates);
}

admin_result<void> administration::patch_application(const std::string& name) const {
  const auto state = ports_.runtime.current();
  const auto application = find_application(*state, name);
  if (!application) return refuse_application(name, application.error());
  const bool has_files = has_distribution((*application)->info->descriptor);
  for (const auto& entry : (*application)->owned->servers) {
    if (auto checked = check_no_distribution(name, has_files, *entry.server); !checked) return checked;
  }
  return {};
}

admin_result<void> administration::patch_server(const std::string& id) const {
  const auto server = server_info(id);
  if (!server) return std::unexpected{server.error()};
  const auto application = application_info(server->application);
  // If the application has been removed since the call of `server_info`, report the server as unknown.
  if (!application) return refuse(application.error().cause, admin_failure::server_unknown, id);
  return check_no_distribution(server->application, has_distribution((*application)->descriptor), *server->descriptor);
}

}  // namespace muster::grid::registry
