#include "muster/grid/registry/deploy/node_commands.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::registry {

admin_result<const catalog::deployed_server*> find_server(const published_state& state, const std::string& id) {
  if (const auto* server = state.view.state.find_server(id)) return server;
  return refuse({errc::not_found, fmt::format("no application has a server `{}'", id)}, admin_failure::server_unknown,
                id);
}

admin_result<std::string> node_of(const published_state& state, const std::string& id) {
  const auto server = find_server(state, id);
  if (!server) return std::unexpected{server.error()};
  const auto& entry = (*server)->entry;
  if (!entry.problem.empty()) return refuse({errc::invalid_argument, entry.problem});
  return entry.node;
}

std::unexpected<admin_error> not_installed(const std::string& id, const std::string& node) {
  return refuse({errc::unavailable,
                 fmt::format("node `{}' does not have server `{}': a change of its application is "
                             "in progress, or the installation has failed; see `muster status` and the node's log",
                             node, id)});
}

admin_result<void> check_known_node(const published_state& state, const std::string& name) {
  if (state.nodes.nodes.find(name) != nullptr || state.nodes.is_awaited(name)) return {};
  for (const auto& application : state.view.state.applications()) {
    if (std::ranges::count(application.owned->nodes, name) != 0) return {};
  }
  return refuse({errc::not_found, fmt::format("no node `{}' is connected or named by an application", name)},
                admin_failure::node_unknown, name);
}

admin_answer<void> with_audit(replica_runtime& replica, audit_record record, admin_answer<void> answer) {
  return [&audit = replica.audit(), record = std::move(record),
          answer = std::move(answer)](const admin_result<void>& outcome) {
    outcome ? audit.add(record) : audit.add(record, fail(outcome.error().cause));
    answer(outcome);
  };
}

void command_node(replica_runtime& replica, const std::string& name, node::protocol::command command,
                  admin_answer<void> answer) {
  if (const auto known = check_known_node(*replica.current(), name); !known) return answer(known);
  replica.nodes().send_promptly(name, std::move(command), [name, answer = std::move(answer)](const auto& outcome) {
    outcome ? answer({}) : answer(refuse(outcome.error().cause, admin_failure::node_unreachable, name));
  });
}

void command_server(replica_runtime& replica, const std::string& id, node::protocol::command command,
                    admin_failure failure_if_refused, admin_answer<void> answer) {
  const auto node = node_of(*replica.current(), id);
  if (!node) return answer(std::unexpected{node.error()});
  auto on_reply = [id, name = *node, failure_if_refused,
                   answer = std::move(answer)](const deployment::request_outcome& outcome) {
    if (outcome) return answer({});
    const auto& [origin, cause] = outcome.error();
    if (origin != deployment::failure_origin::node) return answer(refuse(cause, admin_failure::node_unreachable, name));
    answer(cause.code == errc::not_found ? not_installed(id, name) : refuse(cause, failure_if_refused, id));
  };
  replica.nodes().send_promptly(*node, std::move(command), std::move(on_reply));
}

void start_server(replica_runtime& replica, const requester& caller, const std::string& id, admin_answer<void> answer) {
  command_server(replica, id, node::protocol::start_server{id}, admin_failure::server_not_started,
                 with_audit(replica, {caller, "start_server", id}, std::move(answer)));
}

void stop_server(replica_runtime& replica, const requester& caller, const std::string& id, admin_answer<void> answer) {
  command_server(replica, id, node::protocol::stop_server{id}, admin_failure::server_not_stopped,
                 with_audit(replica, {caller, "stop_server", id}, std::move(answer)));
}

}  // namespace muster::grid::registry
