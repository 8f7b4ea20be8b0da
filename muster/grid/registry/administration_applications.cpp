#include <algorithm>
#include <utility>
#include <variant>

#include "muster/grid/catalog/descriptor/expand_server.hpp"
#include "muster/grid/catalog/descriptor/update.hpp"
#include "muster/grid/registry/administration.hpp"
#include "muster/grid/registry/allocations.hpp"
#include "muster/grid/registry/kept_servers.hpp"
#include "muster/grid/registry/restart_check.hpp"
#include "muster/grid/registry/server_steps.hpp"
#include "muster/grid/services/problems/redaction.hpp"

// Requests about applications, and the update lock, which lets one session keep others from changing applications.
namespace muster::registry {
namespace {

tl::unexpected<admin_error> refuse_access(const session::access_denied& denied) {
  return refuse(denied.as_error(), admin_failure::locked, denied.holder);
}

tl::unexpected<admin_error> refuse_application(const std::string& application, const error& cause) {
  return cause.code == errc::not_found ? refuse(cause, admin_failure::application_unknown, application) : refuse(cause);
}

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
  descriptor::expansion_state expansion;
  return !descriptor::expand_distribution({application, expansion}, application.distrib).icepatch.empty();
}

admin_result<void> check_no_distribution(const std::string& application, bool application_has_files,
                                         const IceGrid::ServerDescriptor& server) {
  if (server.distrib.icepatch.empty() && !(application_has_files && server.applicationDistrib)) return {};
  return refuse({errc::unsupported, fmt::format("server `{}' of application `{}' has a distribution, but Muster does "
                                                "not support IcePatch2; install the files on the node by other means",
                                                server.id, application)},
                admin_failure::not_patched);
}

admin_result<void> verdict_of(const std::string& application, const deployment::rollout_outcome& outcome) {
  if (outcome.failures.empty()) return {};
  // Report the failed servers, but do not undo the change: removing the servers that it added would delete any data
  // that they already have.
  auto reason = fmt::format("the change of application `{}' is stored, but not all of its servers could{}\n{}",
                            application, problems::installation_marker, join_truncated(outcome.failures, "\n"));
  if (outcome.has_kept_data) {
    reason += "\nThe data of the servers and services that the change removes stays on their nodes.";
  }
  return tl::unexpected{admin_error{.cause = {errc::conflict, std::move(reason)}, .is_stored = true}};
}

/// Returns the servers to wait for after a change: normally the changed servers that should run. If no server has
/// changed, or the policy allows any server to restart, returns all servers that should run.
std::vector<std::string> servers_to_await(const published_state& before, const published_state& after,
                                          const std::string& name, const update_policy& policy) {
  const auto* application = after.view.state.find_application(name);
  if (application == nullptr) return {};
  const auto has_changed = [&](const descriptor::server_entry& server) {
    const auto* old_server = before.view.state.find_server(server.id);
    return old_server == nullptr || old_server->entry != server;
  };
  const auto& servers = application->owned->servers;
  const bool takes_all = policy.restarts == restarts::allowed || std::ranges::none_of(servers, has_changed);
  std::vector<std::string> ids;
  for (const auto& server : servers) {
    if (!takes_all && !has_changed(server)) continue;
    if (policy.allows_down_nodes && is_down(after, server.node)) continue;
    if (should_run(after, server.id, runs_or_fails(before, server.id), /*is_wanted=*/false)) ids.push_back(server.id);
  }
  return ids;
}

}  // namespace

// --- The update lock ---

void administration::start_update(const requester& caller, admin_answer<std::int32_t> answer) {
  auto& replica = ports_.service;
  replica.sessions().acquire_lock(caller.id, [&replica, answer = std::move(answer)](const auto& outcome) {
    if (!outcome) return answer(refuse_access(outcome.error()));
    // The session will read, modify and write back applications, so it must first see the changes that other
    // sessions have already proposed. `barrier` waits until those changes are visible.
    // On a slave it fails, but there are no proposals to wait for there.
    replica.barrier([&replica, answer](const auto&) { answer(replica.observers().feed().application_serial()); });
  });
}

void administration::finish_update(const requester& caller, done answer) {
  ports_.service.sessions().release_lock(caller.id, [answer = std::move(answer)](const auto& outcome) {
    outcome ? answer({}) : answer(refuse_access(outcome.error()));
  });
}

// --- Changes ---

catalog::edit_stamp administration::make_edit_stamp(const requester& caller) const {
  return {ports_.wall_clock_ms(), caller.user};
}

void administration::add_application(const requester& caller, IceGrid::ApplicationDescriptor application,
                                     const update_policy& policy, done answer) {
  catalog::add_application change{ports_.make_uuid(), make_edit_stamp(caller), share(std::move(application))};
  change.strategy = policy.strategy_to_store(/*stored=*/nullptr, *change.descriptor);
  change_application(caller, change.descriptor->name, change, policy, std::move(answer));
}

void administration::sync_application(const requester& caller, IceGrid::ApplicationDescriptor application,
                                      const update_policy& policy, done answer) {
  const catalog::sync_application change{
      .edit = make_edit_stamp(caller), .descriptor = share(std::move(application)), .strategy = policy.strategy};
  if (!policy.rolling_delay) {
    return change_application(caller, change.descriptor->name, change, policy, std::move(answer));
  }
  rollouts_.update(caller, change.descriptor, policy, answer);
}

void administration::update_application(const requester& caller, IceGrid::ApplicationUpdateDescriptor update,
                                        const update_policy& policy, done answer) {
  const catalog::update_application change{make_edit_stamp(caller), share(std::move(update))};
  change_application(caller, change.update->name, change, policy, std::move(answer));
}

void administration::remove_application(const requester& caller, const std::string& name, done answer) {
  const auto remove = [weak = weak_from_this(), caller, name,
                       answer = std::move(answer)](const admin_result<void>& prepared) {
    if (!prepared) return answer(prepared);
    const auto self = weak.lock();
    if (!self) return answer(refuse({errc::unavailable, "this replica is shutting down"}));
    self->change_application(caller, name, catalog::remove_application{name}, /*policy=*/{}, answer);
  };
  if (!is_only_kept(*ports_.service.current(), name)) return remove({});
  // The database lacks the application, but nodes still run its servers. They stop these servers only after a committed
  // change of the application, so first deploy it without servers, and then remove it.
  IceGrid::ApplicationDescriptor without_servers;
  without_servers.name = name;
  add_application(caller, std::move(without_servers), /*policy=*/{}, remove);
}

void administration::instantiate_server(const requester& caller, const std::string& application,
                                        const std::string& node, IceGrid::ServerInstanceDescriptor instance,
                                        done answer) {
  auto make_change = [stamp = make_edit_stamp(caller), application, node,
                      instance = std::move(instance)](const published_state& state) -> result<catalog::change> {
    const auto found = find_application(state, application);
    if (!found) return fail(found.error());
    auto update = descriptor::make_instance_update((*found)->info->descriptor, node, instance);
    if (!update) return fail(update.error());
    return catalog::update_application{stamp, share(*std::move(update))};
  };
  enqueue(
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
    if (policy.restarts != restarts::refused) return change;
    return check_no_restart(state, name, change).map([&] { return change; });
  };
  const bool is_plain = policy.restarts == restarts::allowed && !policy.is_reviewed;
  const auto kind = is_plain ? change_queue::kind::independent : change_queue::kind::exclusive;
  enqueue({caller, name, policy, kind, std::move(make_change), with_wait(name, policy, std::move(answer))});
}

administration::done administration::with_wait(const std::string& name, const update_policy& policy,
                                               done answer) const {
  if (!policy.waits) return answer;
  const auto conclude = [answer](admin_result<void> verdict) {
    if (!verdict) verdict.error().cause.message.insert(0, "the change is stored, but ");
    answer(verdict);
  };
  return [&replica = ports_.service, before = ports_.service.current(), name, policy, answer,
          conclude](const admin_result<void>& stored) {
    if (!stored) return answer(stored);
    const auto prove_one = [&replica, time = policy.stable_time](const std::string& server, const done& then) {
      prove(replica, server, time, then);
    };
    for_all_servers(servers_to_await(*before, *replica.current(), name, policy), prove_one, conclude,
                    replica.sessions().strand());
  };
}

void administration::enqueue(application_request request) {
  if (const auto allowed = may_change(); !allowed) return request.answer(refuse(allowed.error()));
  const auto shared_request = share(std::move(request));
  auto push = [self = shared_from_this(), shared_request] {
    // Capture a plain reference. This object owns the queue, so a `shared_ptr` to it in a queued task would be a
    // reference cycle.
    const auto queued = self->queue_.push(shared_request->kind,
                                          [&owner = *self, shared_request] { owner.begin_change(*shared_request); });
    if (!queued) shared_request->answer(refuse(queued.error()));
  };
  auto deny = [shared_request](const session::access_denied& denial) { shared_request->answer(refuse_access(denial)); };
  ports_.service.sessions().when_not_locked(shared_request->caller.id, std::move(push), std::move(deny));
}

void administration::begin_change(const application_request& request) {
  // Check the update lock again, because another session may have taken it while this change was queued.
  if (const auto allowed = ports_.service.sessions().check_lock(request.caller.id); !allowed) {
    request.answer(refuse_access(allowed.error()));
    return queue_.finish();
  }
  // Pass the update policy to the node registry directly. It learns of the change itself from the committed catalog,
  // which does not contain the policy.
  const bool has_style = request.kind == change_queue::kind::exclusive;
  if (has_style) {
    ports_.service.nodes().set_update_style({.application = request.application,
                                             .is_live = request.policy.restarts != restarts::allowed,
                                             .is_reviewed = request.policy.is_reviewed,
                                             .keeps_data = request.policy.keeps_data});
  }
  auto on_decided = [self = shared_from_this(), name = request.application, policy = request.policy, has_style,
                     answer = request.answer](const result<replication::serial>& outcome) {
    if (has_style) self->ports_.service.nodes().set_update_style({});
    outcome ? self->await_rollout(name, policy, *outcome, answer) : answer(refuse_application(name, outcome.error()));
    self->queue_.finish();
  };
  auto change = request.make_change(*ports_.service.current());
  if (change) return propose(request.caller, *std::move(change), std::move(on_decided));
  ports_.service.barrier([on_decided, refusal = change.error()](const result<replication::serial>& proof) {
    on_decided(fail(proof ? refusal : proof.error()));
  });
}

void administration::await_rollout(const std::string& application, const update_policy& policy,
                                   replication::serial serial, done answer) {
  const auto state = ports_.service.current();
  if (const auto* stored = state->view.state.find_application(application)) {
    // Log the warnings about the descriptor. They are stored in `owned`, the part of the application that is in effect.
    for (const auto& warning : stored->owned->warnings) {
      ports_.log.write(
          event{severity::warning, "application_warning"}.with("application", application).with("message", warning));
    }
  }
  auto on_applied = [&log = ports_.log, &replica = ports_.service, application, policy, serial,
                     answer = std::move(answer)](deployment::rollout_outcome outcome) {
    for (const auto& node : outcome.unconfirmed) {
      log.write(event{severity::warning, "change_unconfirmed"}
                    .with("application", application)
                    .with("node", node)
                    .with("message",
                          "the node has not confirmed the change; it will apply the change when it responds again"));
      if (policy.is_reviewed && replica.current()->nodes.nodes.find(node) != nullptr) {
        outcome.failures.push_back(fmt::format("node '{}' is connected, but has not confirmed the change", node));
      }
    }
    replica.allocation_service().await_change(
        serial, [answer, verdict = verdict_of(application, outcome)] { answer(verdict); });
  };
  ports_.service.nodes().await_applied(serial, std::move(on_applied));
}

// --- Requests that change nothing ---

admin_result<std::shared_ptr<const IceGrid::ApplicationInfo>> administration::application_info(
    const std::string& name) const {
  const auto state = ports_.service.current();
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
  const auto state = ports_.service.current();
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
  if (!server) return tl::unexpected{server.error()};
  const auto application = application_info(server->application);
  // If the application has been removed since the call of `server_info`, report the server as unknown.
  if (!application) return refuse(application.error().cause, admin_failure::server_unknown, id);
  return check_no_distribution(server->application, has_distribution((*application)->descriptor), *server->descriptor);
}

}  // namespace muster::registry
