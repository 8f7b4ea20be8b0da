#include <algorithm>
#include <set>
#include <utility>

#include "muster/grid/catalog/descriptor/plan.hpp"
#include "muster/grid/registry/admin/administration.hpp"
#include "muster/grid/registry/deploy/node_commands.hpp"
#include "muster/grid/registry/deploy/server_steps.hpp"
#include "muster/grid/registry/state/command_age.hpp"
#include "muster/grid/rollout/blocker.hpp"

// Requests about nodes and their servers. A slave can answer all of them without the master.
namespace muster::grid::registry {
namespace {

admin_result<node_description> describe_active(const published_state& state, const std::string& name) {
  if (const auto* node = state.nodes.nodes.find(name)) return node_description{node->facts, node->load};
  return refuse({errc::unavailable, fmt::format("node '{}' is not active", name)}, admin_failure::node_unreachable,
                name);
}

}  // namespace

admin_result<std::string> administration::host_of(const process_name& process) const {
  const auto state = ports_.runtime.current();
  const auto& name = process.name;
  if (process.kind == process_kind::server) return node_of(*state, name);
  if (process.kind == process_kind::node) return check_known_node(*state, name).transform([&] { return name; });
  if (auto meant = state->replica_meant_by(name);
      meant == settings_.replica_name || state->replicas->find(meant) != nullptr)
    return meant;
  return refuse({errc::not_found, fmt::format("no active replica is named '{}'", name)}, admin_failure::replica_unknown,
                name);
}

// --- Servers ---

admin_result<IceGrid::ServerInfo> administration::server_info(const std::string& id) const {
  const auto state = ports_.runtime.current();
  const auto server = find_server(*state, id);
  if (!server) return std::unexpected{server.error()};
  const auto& entry = (*server)->entry;
  const auto& application = *state->view.state.find_application((*server)->application->text())->info;
  const auto* node = state->nodes.nodes.find(entry.node);
  IceGrid::ServerInfo info;
  info.application = application.descriptor.name;
  info.uuid = application.uuid;
  info.revision = application.revision;
  info.node = entry.node;
  if (catalog::descriptor::has_session_activation(entry)) info.sessionId = state->nodes.owner_of(id).session;
  info.descriptor =
      node != nullptr
          ? catalog::descriptor::resolved_descriptor(entry, node->facts, info.sessionId).value_or(entry.server)
          : entry.server;
  return info;
}

void administration::server_status(const std::string& id, admin_answer<node::protocol::server_status> answer) const {
  auto& replica = ports_.runtime;
  const auto state = replica.current();
  const auto node = node_of(*state, id);
  if (!node) return answer(std::unexpected{node.error()});
  if (const auto* server = state->nodes.servers.find(id)) return answer(server->status);
  // The node's report about this server may be on its way. Ping the node and look again: such a report arrives before
  // the answer to the ping.
  ping_node(*node, [&replica, id, name = *node, answer = std::move(answer)](const admin_result<void>& outcome) {
    if (!outcome) return answer(std::unexpected{outcome.error()});
    const auto new_state = replica.current();
    const auto* server = new_state->nodes.servers.find(id);
    server != nullptr ? answer(server->status) : answer(not_installed(id, name));
  });
}

void administration::start_server(const requester& caller, const std::string& id, done answer) const {
  registry::start_server(ports_.runtime, caller, id, std::move(answer));
}

void administration::stop_server(const requester& caller, const std::string& id, done answer) const {
  registry::stop_server(ports_.runtime, caller, id, std::move(answer));
}

void administration::restart_server(const requester& caller, const std::string& id, const update_policy& policy,
                                    const done& answer) {
  post(answer, [=, this] {
    const rollout::disruption wanted{rollout::disruption::kind::restart, {id}};
    if (const auto found = rollouts_->disruptions().outages(wanted); !found.empty() && !policy.allows_down_nodes) {
      return answer(refuse({errc::conflict, to_string(rollout::blocker{found.front()})}));
    }
    const auto held = rollouts_->disruptions().reserve(wanted);
    take_restart_steps(caller, id, policy, [self = shared_from_this(), held, answer](const auto& outcome) {
      self->ports_.runtime.strand().post([self, held] { self->rollouts_->disruptions().release(held); });
      answer(outcome);
    });
  });
}

void administration::take_restart_steps(const requester& caller, const std::string& id, const update_policy& policy,
                                        const done& answer) const {
  const auto state = ports_.runtime.current();
  if (const auto* server = state->nodes.servers.find(id); server != nullptr && !server->status.is_enabled) {
    return answer(refuse({errc::unavailable,
                          "the server was not restarted, because it is disabled and would not start again; run `muster "
                          "servers enable` first"}));
  }
  const auto self = shared_from_this();
  const auto unless_failed = [answer](const std::function<void()>& next) -> done {
    return [answer, next](const admin_result<void>& outcome) { outcome ? next() : answer(outcome); };
  };
  const auto check = unless_failed([=] { await_ready(self->ports_.runtime, id, policy.stable_time, answer); });
  // A client's request may start the server on demand between the stop and this start, so "already running" is no
  // error.
  const auto start = unless_failed([=] { self->start_server(caller, id, accepting_conflict(check)); });
  const auto stop = [=] {
    // Check again for an outage, because the service's other instances may have failed during the rolling delay.
    const auto found = self->rollouts_->disruptions().outages({rollout::disruption::kind::restart, {id}});
    if (found.empty() || policy.allows_down_nodes) return self->stop_server(caller, id, accepting_conflict(start));
    reinstate(self->ports_.runtime, id,
              [=] { answer(refuse({errc::conflict, to_string(rollout::blocker{found.front()})})); });
  };
  const auto* deployed = state->view.state.find_server(id);
  if (deployed == nullptr) return stop();  // `stop_server` reports the unknown server
  check_next_start(ports_.runtime, deployed->entry,
                   unless_failed([=] { withdraw(self->ports_.runtime, id, policy.rolling_delay.value(), stop); }));
}

void administration::signal_server(const requester& caller, const std::string& id, const std::string& signal,
                                   done answer) const {
  command_server(ports_.runtime, id, node::protocol::signal_server{id, signal}, admin_failure::server_not_signalled,
                 with_audit(ports_.runtime, {caller, "signal_server", id, signal}, std::move(answer)));
}

void administration::enable_server(const requester& caller, const std::string& id, bool is_enabled, done answer) const {
  command_server(
      ports_.runtime, id, node::protocol::enable_server{id, is_enabled}, admin_failure::refused,
      with_audit(ports_.runtime, {caller, is_enabled ? "enable_server" : "disable_server", id}, std::move(answer)));
}

// --- Nodes ---

std::vector<std::string> administration::node_names() const {
  const auto state = ports_.runtime.current();
  std::set<std::string> names;
  for (const auto& node : state->nodes.nodes) names.emplace(node.id());
  for (const auto& application : state->view.state.applications()) {
    names.insert(application.owned->nodes.begin(), application.owned->nodes.end());
  }
  return {names.begin(), names.end()};
}

std::vector<std::string> administration::seen_node_names() const {
  const auto state = ports_.runtime.current();
  std::set<std::string> names;
  for (const auto& node : state->nodes.seen_nodes) names.emplace(node.id());
  for (const auto& node : state->nodes.activity.nodes) names.emplace(node.id());
  return {names.begin(), names.end()};
}

void administration::describe_node(const std::string& name, admin_answer<node_description> answer) const {
  const auto description = describe_active(*ports_.runtime.current(), name);
  description ? answer(description) : query_node_load(name, std::move(answer));
}

void administration::query_node_load(const std::string& name, admin_answer<node_description> answer) const {
  // A ping refreshes the load, because the node reports its load before it answers the ping.
  ping_node(name, [&replica = ports_.runtime, name, answer = std::move(answer)](const admin_result<void>& outcome) {
    answer(outcome ? describe_active(*replica.current(), name) : std::unexpected{outcome.error()});
  });
}

void administration::ping_node(const std::string& name, done answer) const {
  command_node(ports_.runtime, name, node::protocol::ping_node{}, std::move(answer));
}

void administration::shut_down_node(const requester& caller, const std::string& name, done answer) const {
  command_node(ports_.runtime, name, node::protocol::shut_down_node{},
               with_audit(ports_.runtime, {caller, "shut_down_node", name}, std::move(answer)));
}

void administration::drain_node(const requester& caller, const std::string& name, node::protocol::drain_node command,
                                bool is_forced, const done& answer) {
  const auto state = ports_.runtime.current();
  const auto description =
      host_of({process_kind::node, name}).and_then([&](const auto&) { return describe_active(*state, name); });
  if (!description) return answer(std::unexpected{description.error()});
  // A request to resume the node is also posted to the strand, so that it cannot overtake an earlier drain.
  post(answer, [=, this] {
    if (command.is_drained) return begin_drain(caller, name, command, is_forced, answer);
    command_node(ports_.runtime, name, command, with_audit(ports_.runtime, {caller, "resume_node", name}, answer));
  });
}

void administration::begin_drain(const requester& caller, const std::string& name, node::protocol::drain_node command,
                                 bool is_forced, const done& answer) {
  const auto state = ports_.runtime.current();
  rollout::disruption wanted{rollout::disruption::kind::removal, rollouts_->servers_bound_for(name)};
  for (const auto& server : state->client_view().state.servers()) {
    if (server.entry.node == name) wanted.servers.insert(server.entry.id);
  }
  std::vector<std::string> outages;
  for (const auto& found : rollouts_->disruptions().outages(wanted)) outages.push_back(to_string(found));
  if (!outages.empty() && !is_forced) {
    return answer(
        refuse({errc::conflict, fmt::format("node '{}' is not drained, because {}; to drain it anyway, use --force",
                                            name, join_truncated(outages, ", and "))}));
  }
  const auto release = [owner = weak_from_this(),
                        held = rollouts_->disruptions().reserve(std::move(wanted), name)](const auto&) {
    if (const auto self = owner.lock()) self->rollouts_->disruptions().release(held);
  };
  const auto conclude = [&replica = ports_.runtime, name, release, answer](const admin_result<void>& outcome) {
    replica.strand().post([&replica, name, release, outcome] {
      if (outcome) return release(outcome);
      // The drain has failed, but if the node's disk hangs, it will still take effect when the disk recovers. So keep
      // counting the node's servers as about to stop until the disk works.
      const auto has_working_disk = [&replica, name] { return !has_failing_disk(*replica.current(), name); };
      replica.nodes().waiters().add(has_working_disk, instant_never, release);
    });
    answer(outcome);
  };
  command_node(ports_.runtime, name, command, with_audit(ports_.runtime, {caller, "drain_node", name}, conclude));
}

void administration::post(const done& answer, std::function<void()> work) {
  auto& strand = ports_.runtime.strand();
  const auto run = [self = shared_from_this(), &strand, asked_at = strand.now(), answer, work = std::move(work)] {
    const auto is_recent = check_command_age(strand.now() - asked_at);
    is_recent ? work() : answer(refuse(is_recent.error()));
  };
  if (strand.post(run)) return;
  answer(refuse({errc::unavailable, "this replica is shutting down"}));
}

}  // namespace muster::grid::registry
