#include "muster/grid/registry/deploy/application_changes.hpp"

#include <algorithm>
#include <variant>

#include "muster/grid/registry/clients/allocations.hpp"
#include "muster/grid/registry/deploy/server_steps.hpp"
#include "muster/grid/services/problems/redaction.hpp"

namespace muster::grid::registry {
namespace {

bool is_traced(const daemon::trace_settings& trace, const catalog::change& change) {
  if (std::holds_alternative<catalog::add_object>(change) || std::holds_alternative<catalog::update_object>(change) ||
      std::holds_alternative<catalog::remove_object>(change)) {
    return trace.object > 0;
  }
  return std::holds_alternative<catalog::remove_adapter>(change) ? trace.adapter > 0 : trace.application > 0;
}

std::string describe_master(const published_state& state) {
  if (!state.master_name.empty()) return fmt::format("the master is replica '{}'", state.master_name);
  if (state.last_master_name.empty()) return "it does not know of a master";
  return fmt::format("the master, last known as replica '{}', cannot be reached now", state.last_master_name);
}

admin_result<void> verdict_of(const std::string& application, const deployment::rollout_outcome& outcome) {
  if (outcome.failures.empty()) return {};
  // Report the failed servers, but do not undo the change: removing the servers that it added would delete any data
  // that they already have.
  auto reason = services::problems::write_failure(
      {.summary = fmt::format("the change of application `{}' is stored, but not all of its servers could be installed",
                              application),
       .secret_detail = ":\n" + join_truncated(outcome.failures, "\n")});
  if (outcome.has_kept_data) {
    reason += "\nThe data of the servers and services that the change removes stays on their nodes.";
  }
  return std::unexpected{admin_error{.cause = {errc::conflict, std::move(reason)}, .is_stored = true}};
}

/// Returns the servers to wait for after a change: normally the changed servers that should run. If no server has
/// changed, or the policy allows any server to restart, returns all servers that should run.
std::vector<std::string> servers_to_await(const published_state& before, const published_state& after,
                                          const std::string& name, const update_policy& policy) {
  const auto* application = after.view.state.find_application(name);
  if (application == nullptr) return {};
  const auto has_changed = [&](const catalog::descriptor::server_entry& server) {
    const auto* old_server = before.view.state.find_server(server.id);
    return old_server == nullptr || old_server->entry != server || is_outdated(before, server.id);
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

std::unexpected<admin_error> refuse_access(const session::access_denied& denied) {
  return refuse(denied.as_error(), admin_failure::locked, denied.holder);
}

std::unexpected<admin_error> refuse_application(const std::string& application, const error& cause) {
  return cause.code == errc::not_found ? refuse(cause, admin_failure::application_unknown, application) : refuse(cause);
}

result<void> application_changes::may_change() const {
  const auto state = ports_.runtime.current();
  if (state->accepts_changes) return {};
  const auto reason =
      state->role == replication::role::master
          ? fmt::format("accepts no changes{}{}", state->status_message.empty() ? "" : ", ", state->status_message)
          : fmt::format("is a slave, and {}", describe_master(*state));
  return fail(errc::not_master, "this operation is not allowed on a slave or read-only master registry: '{}' {}",
              settings_.replica_name, reason);
}

void application_changes::propose(const requester& caller, catalog::change change,
                                  replica_runtime::change_done answer) {
  auto description = is_traced(settings_.trace, change) ? catalog::describe(change) : std::string{};
  auto entry = audit_record_of(caller, change);
  if (const auto* undo = std::get_if<catalog::remove_rollout>(&change)) {
    const auto state = ports_.runtime.current();
    const auto* application = state->view.state.find_application(undo->application);
    if (application != nullptr && application->rollout) {
      entry.detail = services::problems::read_failure(application->rollout->failure).summary;
    }
  }
  auto log_and_answer = [&log = ports_.log, &audit = ports_.runtime.audit(), record = std::move(entry),
                         description = std::move(description),
                         answer = std::move(answer)](const result<lineage::serial>& outcome) mutable {
    if (outcome && !description.empty()) {
      log.write(event{severity::info, "changed"}.with("user", record.caller.user).with("change", description));
    }
    audit.add(std::move(record), outcome);
    answer(outcome);
  };
  ports_.runtime.propose(std::move(change), std::move(log_and_answer));
}

application_changes::done application_changes::with_wait(const std::string& name, const update_policy& policy,
                                                         done answer) const {
  if (!policy.waits) return answer;
  const auto conclude = [answer](admin_result<void> verdict) {
    if (!verdict) verdict.error().cause.message.insert(0, "the change is stored, but ");
    answer(verdict);
  };
  return [&replica = ports_.runtime, before = ports_.runtime.current(), name, policy, answer,
          conclude](const admin_result<void>& stored) {
    if (!stored) return answer(stored);
    const auto await_one = [&replica, time = policy.stable_time](const std::string& server, const done& then) {
      await_ready(replica, server, time, then);
    };
    for_all_servers(servers_to_await(*before, *replica.current(), name, policy), await_one, conclude, replica.strand());
  };
}

void application_changes::enqueue(application_request request) {
  if (const auto allowed = may_change(); !allowed) return request.answer(refuse(allowed.error()));
  const auto shared_request = std::make_shared<const application_request>(std::move(request));
  auto push = [self = shared_from_this(), shared_request] {
    // Capture a plain reference. This object owns the queue, so a `shared_ptr` to it in a queued task would be a
    // reference cycle.
    const auto queued = self->queue_.push(shared_request->kind,
                                          [&owner = *self, shared_request] { owner.begin_change(*shared_request); });
    if (!queued) shared_request->answer(refuse(queued.error()));
  };
  auto deny = [shared_request](const session::access_denied& denial) { shared_request->answer(refuse_access(denial)); };
  ports_.runtime.sessions().when_not_locked(shared_request->caller.id, std::move(push), std::move(deny));
}

void application_changes::begin_change(const application_request& request) {
  // Check the update lock again, because another session may have taken it while this change was queued.
  if (const auto allowed = ports_.runtime.sessions().check_lock(request.caller.id); !allowed) {
    request.answer(refuse_access(allowed.error()));
    return queue_.finish();
  }
  // Pass the update policy to the node registry directly. It learns of the change itself from the committed catalog,
  // which does not contain the policy.
  const bool has_style = request.kind == change_queue::kind::exclusive;
  if (has_style) {
    const auto rule = request.policy.restarts;
    ports_.runtime.nodes().set_update_style({.application = request.application,
                                             .is_live = rule == restarts::avoided || rule == restarts::refused,
                                             .is_reviewed = request.policy.is_reviewed,
                                             .keeps_data = request.policy.keeps_data});
  }
  auto on_decided = [self = shared_from_this(), name = request.application, policy = request.policy, has_style,
                     answer = request.answer](const result<lineage::serial>& outcome) {
    if (has_style) self->ports_.runtime.nodes().set_update_style({});
    outcome ? self->await_rollout(name, policy, *outcome, answer) : answer(refuse_application(name, outcome.error()));
    self->queue_.finish();
  };
  auto change = request.make_change(*ports_.runtime.current());
  if (change) return propose(request.caller, *std::move(change), std::move(on_decided));
  ports_.runtime.barrier([on_decided, refusal = change.error()](const result<lineage::serial>& confirmed) {
    on_decided(fail(confirmed ? refusal : confirmed.error()));
  });
}

void application_changes::await_rollout(const std::string& application, const update_policy& policy,
                                        lineage::serial serial, done answer) {
  const auto state = ports_.runtime.current();
  if (const auto* stored = state->view.state.find_application(application)) {
    // Log the warnings about the descriptor. They are stored in `owned`, the part of the application that is in effect.
    for (const auto& warning : stored->owned->warnings) {
      ports_.log.write(
          event{severity::warning, "application_warning"}.with("application", application).with("message", warning));
    }
  }
  auto on_applied = [&log = ports_.log, &replica = ports_.runtime, application, policy, serial,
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
  ports_.runtime.nodes().await_applied(serial, std::move(on_applied));
}

}  // namespace muster::grid::registry
