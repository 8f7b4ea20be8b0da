#pragma once

#include <string>

#include "muster/grid/registry/replica_runtime.hpp"
#include "muster/grid/registry/state/admin_result.hpp"

/// Sends the commands of administrators and rollouts to nodes. Any thread may call these functions.
namespace muster::grid::registry {

[[nodiscard]] admin_result<const catalog::deployed_server*> find_server(const published_state& state,
                                                                        const std::string& id);
/// The name of the server's node. Fails if the server's application is invalid. An earlier version of Muster may have
/// accepted and stored such an application.
[[nodiscard]] admin_result<std::string> node_of(const published_state& state, const std::string& id);
/// Fails unless the node is active, or is expected to report within seconds, or is named by an application.
[[nodiscard]] admin_result<void> check_known_node(const published_state& state, const std::string& name);
[[nodiscard]] std::unexpected<admin_error> not_installed(const std::string& id, const std::string& node);

/// Wraps `answer`, so that the command is recorded in the `audit_trail` unless it is refused.
[[nodiscard]] admin_answer<void> with_audit(replica_runtime& replica, audit_record record, admin_answer<void> answer);

void command_node(replica_runtime& replica, const std::string& name, node::protocol::command command,
                  admin_answer<void> answer);
void command_server(replica_runtime& replica, const std::string& id, node::protocol::command command,
                    admin_failure failure_if_refused, admin_answer<void> answer);
/// Starts a server, and answers when it is active.
void start_server(replica_runtime& replica, const requester& caller, const std::string& id, admin_answer<void> answer);
/// Stops a server, and answers when its process has exited.
void stop_server(replica_runtime& replica, const requester& caller, const std::string& id, admin_answer<void> answer);

}  // namespace muster::grid::registry
