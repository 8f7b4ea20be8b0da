#pragma once

#include <functional>
#include <string>
#include <vector>

#include "muster/grid/registry/replica_runtime.hpp"
#include "muster/grid/registry/state/admin_result.hpp"

/// The per-server steps of restarts, rollouts and updates that wait for healthy servers. Except for `observe`, any
/// thread may call these functions, and their callbacks run in a separate task on the replica's strand.
namespace muster::grid::registry {

/// Whether the server is running or has a problem. Both cases count alike, so that the next update has to verify that a
/// failing server works again.
[[nodiscard]] bool runs_or_fails(const published_state& state, const std::string& server);
/// Whether the server is active on a node that is up, and passes its check.
[[nodiscard]] bool serves(const published_state& state, const std::string& server);
/// Whether the server's process was started with other properties than its descriptor has now.
[[nodiscard]] bool is_outdated(const published_state& state, const std::string& server);
/// Whether the server is in a replica group, or is an instance of a deployed service.
[[nodiscard]] bool is_member(const published_state& state, const std::string& server);
/// Returns the server's `Muster.Service.Name`, which is empty unless the server is an instance of a deployed service.
[[nodiscard]] std::string_view service_name_of(const catalog::descriptor::server_entry& server);
/// Whether a deployed server must be active after an update. An on-demand server that was not running counts only if
/// `is_wanted` is true.
[[nodiscard]] bool should_run(const published_state& state, const std::string& server, bool was_running,
                              bool is_wanted);
/// Whether the node has no session or has fallen silent, and is not expected back within seconds.
[[nodiscard]] bool is_down(const published_state& state, const std::string& node);
[[nodiscard]] bool is_drained(const published_state& state, const std::string& node);
/// Whether the node reports a failing disk.
[[nodiscard]] bool has_failing_disk(const published_state& state, const std::string& node);

/// Runs the preflight check (`node::protocol::check_start`) for `next`, the server's future entry. Skips the check if
/// the server does not serve now. An error names the server, and has the node's error code.
void check_next_start(replica_runtime& replica, const catalog::descriptor::server_entry& next,
                      const admin_answer<void>& answer);
/// Asks the server's node to take it out of service discovery. Does nothing if the server belongs to no service or
/// replica group, or if the node is down.
void withdraw(replica_runtime& replica, const std::string& server, duration delay, const std::function<void()>& then);
/// Returns a withdrawn server to service discovery, if it is still healthy.
void reinstate(replica_runtime& replica, const std::string& server, const std::function<void()>& then);
/// Starts the server and waits until it is healthy; see `node::protocol::await_server_ready`. The server must then stay
/// healthy for `stable_time`. An error names the server, and includes the last lines of its output.
void await_ready(replica_runtime& replica, const std::string& server, duration stable_time,
                 const admin_answer<void>& answer);
/// The second part of `await_ready`: watches the server for `stable_time`. Call it on the strand, when the server has
/// just passed its check.
void observe(replica_runtime& replica, const std::string& server, duration stable_time,
             const admin_answer<void>& answer);
/// Fails `answer` with `message`, followed by the last lines of the server's output. If a process has failed after
/// `since_ms`, these are the lines of that process, although another may be running by now.
void fail_with_last_lines(replica_runtime& replica, const std::string& server, const std::string& message,
                          std::int64_t since_ms, const admin_answer<void>& answer);

using server_step = std::function<void(const std::string& server, const admin_answer<void>&)>;
/// Runs `step` for many servers concurrently. After a failure it starts no more steps, and answers with that failure.
void for_all_servers(std::vector<std::string> servers, server_step step, admin_answer<void> answer, executor& strand);

}  // namespace muster::grid::registry
