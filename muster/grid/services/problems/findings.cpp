#include "muster/grid/services/problems/findings.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "muster/base/shell_word.hpp"
#include "muster/grid/catalog/descriptor/plan.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"
#include "muster/grid/services/edits.hpp"
#include "muster/grid/services/idle.hpp"
#include "muster/grid/services/problems/redaction.hpp"

namespace muster::grid::services::problems {
namespace {

using locator::node_presence;
using node::protocol::server_fault;

finding kept_finding(std::string_view node, const std::map<std::string, std::string>& kept) {
  std::vector<std::string> names;
  for (const auto& [server, application] : kept) {
    if (names.size() == node::protocol::missing_changes::names_max) break;
    names.push_back(fmt::format("'{}' of application '{}'", server, application));
  }
  return {kind::servers_kept,
          fmt::format(
              "node '{}' keeps server {}{}, whose deployment the master lacks; for each application, either restore it "
              "with `muster backup restore DIR`, or deploy the running version on the same nodes with `muster run "
              "--on` or `muster app sync`, or stop its servers with a command like `muster app remove {}`",
              node, fmt::join(names, ", "), names.size() < kept.size() ? " and more" : "",
              shell_word(kept.begin()->second))};
}

/// Reports a revocation that the node has stored but this replica lacks. Replicas accept no revocations from client
/// agents, so if all replicas have lost one, an operator must repeat it.
std::optional<finding> find_lost_revocation(std::string_view node, const deployment::grid_state& grid) {
  const auto* stored = grid.stored_revocations.get(node);
  if (stored == nullptr) return std::nullopt;
  for (const auto& entry : **stored) {
    if (trust::includes(*grid.revoked, entry)) continue;
    return finding{
        kind::revocation_missing,
        fmt::format(
            "node '{0}' knows that the certificate of '{1}' was revoked, and this replica does not; if that revocation "
            "was intended, run `muster nodes revoke {3} --until {2}`",
            node, entry.first, entry.second, shell_word(entry.first))};
  }
  return std::nullopt;
}

void add_warnings(findings& out, std::string_view daemon, const node::protocol::daemon_condition& condition) {
  const auto add = [&](kind found, const std::string& warning) {
    if (!warning.empty()) out.push_back({found, fmt::format("on {}, {}", daemon, warning)});
  };
  add(condition.has_failing_disk() ? kind::disk_failing : kind::disk_filling, to_text(condition.disk));
  const bool is_unusable = condition.certificate.fault == node::protocol::certificate_fault::unusable;
  add(is_unusable ? kind::certificate_unusable : kind::certificate_expiring, to_text(condition.certificate));
}

/// Whether the server is stopped on purpose: it has manual activation, and was never started, was stopped by an
/// operator, or has finished normally.
bool is_meant_to_be_stopped(const std::string& id, const catalog::state& stored, const deployment::grid_state& grid) {
  using enum node::protocol::server_state;
  const auto* deployed = stored.find_server(id);
  const auto* reported = grid.servers.find(id);
  if (deployed == nullptr || reported == nullptr || !deployed->entry.problem.empty()) return false;
  const auto& status = reported->status;
  return has_manual_activation(deployed->entry) && (status.state == inactive || status.state == deactivating) &&
         !has_last_run_failed(status.condition);
}

}  // namespace

findings examine_replica(const replica_view& replica) {
  findings out;
  const auto add = [&](kind found, std::string_view text) {
    out.push_back({found, fmt::format("replica '{}' {}", replica.name, text)});
  };
  if (!replica.lost_address.empty()) {
    add(kind::address_lost, fmt::format("no longer has the address {}, at which other machines look for it; restore "
                                        "that address, or see docs/guide/recovery.md#a-replica-has-lost-its-address",
                                        replica.lost_address));
  }
  if (!replica.status_message.empty()) add(kind::replica_in_trouble, "reports: " + replica.status_message);
  if (!replica.refusal.empty()) add(kind::replica_refused, "is refused by the master: " + replica.refusal);
  if (!replica.conflict.empty()) add(kind::data_differs, "has conflicting data: " + replica.conflict);
  if (!replica.undecided_tail.empty()) {
    add(kind::changes_set_aside, fmt::format("had changes that the master lacks, and has moved them from its database "
                                             "to a file; on its machine, review them with `muster db diverged "
                                             "{}`, and then run that again with --apply or --discard",
                                             shell_word(replica.undecided_tail)));
  }
  if (replica.pauses_removal) {
    add(kind::removal_paused,
        "has paused the removal of critical instances, because most instances stopped responding at the same time; "
        "check the network");
  }
  add_warnings(out, fmt::format("replica '{}'", replica.name), replica.condition);
  return out;
}

findings examine_application(const catalog::application& application, const std::vector<replica_view>& replicas) {
  findings out;
  if (const auto& faults = application.owned->problems; !faults.empty()) {
    out.push_back({kind::application_invalid, fmt::format("application '{}' is invalid", application.id()),
                   ": " + faults.front()});
  }
  const auto drives = [&](const replica_view& replica) {
    return std::ranges::count(replica.driven_rollouts, application.row_key) != 0;
  };
  const bool lacks_master = std::ranges::any_of(replicas, &replica_view::lacks_master);
  if (application.rollout && (lacks_master || std::ranges::none_of(replicas, drives))) {
    const std::string_view first_step =
        lacks_master ? "it normally continues once there is a master again; if it then stays interrupted, " : "";
    out.push_back(
        {kind::rollout_interrupted,
         fmt::format("the rollout of application '{0}' is interrupted, and {1}; {3}use `muster app resume "
                     "{2}` or `muster app undo {2}`",
                     application.id(), progress_text(*application.rollout), shell_word(application.id()), first_step)});
    if (std::ranges::any_of(replicas, &replica_view::may_have_been_replaced)) {
      out.back().summary += ", but first make sure that no slave was promoted while this master was down";
    }
  }
  return out;
}

findings examine_node(std::string_view name, bool is_needed, bool is_lost, const deployment::grid_state& grid,
                      own_address observer) {
  findings out;
  const auto* activity = grid.activity.nodes.find(name);
  if (const auto* reason = grid.refusals.get(name); reason != nullptr && grid.nodes.find(name) == nullptr) {
    out.push_back({kind::node_refused, fmt::format("node '{}' is refused: {}", name, *reason)});
  } else if (activity != nullptr && activity->presence == node_presence::silent) {
    out.push_back({kind::node_down, fmt::format("node '{}' does not answer; check its process and the network", name)});
  } else if (activity == nullptr && is_needed && grid.seen_nodes.find(name) != nullptr) {
    out.push_back(
        {kind::node_down,
         fmt::format("node '{}' is down: its connection has ended; check its process and the network", name)});
  } else if (activity == nullptr && is_needed) {
    out.push_back(
        {kind::node_never_connected,
         fmt::format(
             "node '{}' has servers, but has not connected since this replica started; start the node, or read its log",
             name)});
  } else if (is_lost && observer == own_address::lost) {
    out.push_back({kind::agent_missing, fmt::format("agent '{}' is not connected, {}", name, lost_address_cause)});
  } else if (is_lost) {
    out.push_back({kind::agent_missing, fmt::format("agent '{}' has disappeared without a graceful shutdown; check its "
                                                    "machine, or if it is retired, use `muster nodes forget {}`",
                                                    name, shell_word(name))});
  }
  if (const auto* text = grid.problem_reports.get(name)) out.push_back({kind::other_grid, *text});
  if (const auto* text = grid.name_conflicts.get(name)) out.push_back({kind::name_conflict, *text});
  if (const auto* missing = grid.missing_changes.get(name); missing != nullptr && !(*missing)->kept_servers.empty()) {
    out.push_back(kept_finding(name, (*missing)->kept_servers));
  }
  if (auto lost = find_lost_revocation(name, grid)) out.push_back(*std::move(lost));
  if (const auto* node = grid.nodes.find(name); node != nullptr) {
    add_warnings(out, fmt::format("node '{}'", name), node->condition.daemon);
    if (const auto& reason = node->condition.reload_refusal; !reason.empty()) {
      out.push_back(
          {kind::reload_refused,
           fmt::format(
               "node '{}' still runs with its previous binary and configuration, because it has rejected a reload",
               name),
           fmt::format(": {}; fix that, and reload it again", reason)});
    }
    if (is_needed && !node->may_run_programs) {
      out.push_back(
          {kind::installation_failed, fmt::format("node '{}' has servers, but its certificate does not allow it to run "
                                                  "programs; create a new certificate with `muster tls certificate` "
                                                  "(omit --no-programs), or move the servers",
                                                  name)});
    }
  }
  return out;
}

std::optional<finding> examine_address(const catalog::host& host) {
  for (const auto& check : host.checks) {
    if (host.role == catalog::host_role::external || check.definition.id != address_check_id) continue;
    return finding{kind::address_lost, fmt::format("the machine of agent '{}' no longer has the address {}; restore "
                                                   "that address, or restart the agent with another --bind",
                                                   host.name, host.address)};
  }
  return std::nullopt;
}

findings examine_server(const deployment::reported_server& server) {
  const auto& condition = server.status.condition;
  findings out;
  const auto add = [&](kind found, std::string_view text, std::string secret_detail = {}) {
    out.push_back(
        {found, fmt::format("server '{}' on node '{}' {}", server.id(), server.node, text), std::move(secret_detail)});
  };
  if (!condition.install_failure.empty()) {
    add(kind::installation_failed, "cannot be installed", ": " + condition.install_failure);
  }
  if (!condition.check_failure.empty()) add(kind::server_check_failed, "fails its check: " + condition.check_failure);
  const auto& failure = condition.last_failure;
  if (condition.fault == server_fault::fails_to_start) {
    add(kind::server_start_failed, "fails to start: " + failure.cause, output_detail(failure.output));
  } else if (condition.fault == server_fault::keeps_crashing) {
    add(kind::server_crashing, "keeps crashing: " + failure.cause, output_detail(failure.output));
  }
  return out;
}

std::string_view blocker_of(const catalog::descriptor::adapter_entry& adapter, const catalog::state& stored,
                            const deployment::grid_state& grid) {
  const auto* deployed = stored.find_server(adapter.server);
  if (deployed == nullptr || !deployed->entry.problem.empty()) return "is invalid";
  const auto* node = grid.activity.nodes.find(adapter.node);
  if (node == nullptr || node->presence == node_presence::silent) return "is on a node that is down";
  const auto* server = grid.servers.find(adapter.server);
  if (server == nullptr) return {};  // not a fault: the node will report the server soon
  const auto& status = server->status;
  if (!status.is_enabled) return "is disabled, or its node is drained";
  if (!status.condition.check_failure.empty()) return "fails its check";
  if (grid.activity.adapters.find(adapter.id) != nullptr) return {};
  if (!status.condition.install_failure.empty()) return "is not installed";
  if (status.condition.fault != server_fault::none) return "has failed";
  if (status.state == node::protocol::server_state::active) return "runs without this adapter";
  const bool will_start = status.starts_on_demand || status.state == node::protocol::server_state::activating ||
                          catalog::descriptor::has_session_activation(deployed->entry);
  if (will_start) return {};
  return has_last_run_failed(status.condition) ? "has failed" : "is stopped";
}

findings examine_group(const catalog::replica_group& group, const catalog::state& stored,
                       const deployment::grid_state& grid, const services::service* listed) {
  const auto blocker = [&](const catalog::descriptor::adapter_entry& member) {
    const auto found = blocker_of(member, stored, grid);
    if (!found.empty() || listed == nullptr) return found;
    for (const auto& one : listed->instances) {
      if (one.value.has_failed && one.value.server == member.server) return std::string_view{"has failed"};
    }
    return found;
  };
  const catalog::descriptor::adapter_entry* first = nullptr;
  for (const auto& member : group.deployed_members) {
    if (blocker(member.entry).empty()) return {};
    if (is_meant_to_be_stopped(member.entry.server, stored, grid)) continue;
    if (first == nullptr || member.entry.id < first->id) first = &member.entry;
  }
  if (!group.members.empty() || (first == nullptr && !group.deployed_members.empty())) return {};
  const auto cause = first == nullptr ? "it is empty" : fmt::format("server '{}' {}", first->server, blocker(*first));
  return {{kind::group_unavailable, fmt::format("group '{}' has no member that can serve: {}", group.id(), cause)}};
}

findings examine_service(const services::service& service, const catalog::state& stored,
                         const deployment::grid_state& grid) {
  if (service.availability() != availability::failing || service.may_fail != 0) return {};
  for (const auto& entry : service.instances) {
    const auto& example = entry.value;
    if (is_meant_to_be_stopped(example.server, stored, grid)) continue;
    return {{kind::service_unavailable, fmt::format("service '{}' has no passing instance ('{}': {})", service.name,
                                                    example.id(), example.verdict.reason)}};
  }
  return {};
}

}  // namespace muster::grid::services::problems
