#pragma once

#include <functional>
#include <string>
#include <vector>

#include "muster/grid/registry/admin_result.hpp"
#include "muster/grid/registry/service.hpp"

/// What restarts, rollouts and waiting updates do with a server. Any thread may call these functions. Their callbacks
/// run in a task of their own on the replica's strand.
namespace muster::registry {

/// A server that an earlier update has left failing counts, so that the next one must show that it is repaired.
[[nodiscard]] bool runs_or_fails(const published_state& state, const std::string& server);
/// Whether the server is active on a node that is up, and passes its check.
[[nodiscard]] bool serves(const published_state& state, const std::string& server);
/// Whether the server is in a replica group, or is an instance of a deployed service.
[[nodiscard]] bool is_member(const published_state& state, const std::string& server);
/// Empty unless the server is an instance of a deployed service.
[[nodiscard]] std::string_view service_name_of(const descriptor::server_entry& server);
/// Whether a deployed server must be active after an update. With `is_wanted`, one that starts on demand must be.
[[nodiscard]] bool should_run(const published_state& state, const std::string& server, bool was_running,
                              bool is_wanted);
/// Whether the node has no session or has fallen silent, and is not expected back within seconds.
[[nodiscard]] bool is_down(const published_state& state, const std::string& node);
[[nodiscard]] bool is_drained(const published_state& state, const std::string& node);
/// Whether the node says so, and is new enough to keep its servers running meanwhile.
[[nodiscard]] bool has_failing_disk(const published_state& state, const std::string& node);

/// See `node_protocol::check_start`. `next` is what the server is to become. It succeeds at once unless the server
/// `serves`, or if the node is too old. The error names the server, and has the node's code.
void check_next_start(service& replica, const descriptor::server_entry& next, const admin_answer<void>& answer);
/// See `node_protocol::withdraw_server`. Does nothing unless the server `is_member`, or if its node is down or too old.
void withdraw(service& replica, const std::string& server, duration delay, const std::function<void()>& then);
/// Ends the withdrawal of a server that still serves. `delay` is that of `withdraw`.
void reinstate(service& replica, const std::string& server, duration delay, const std::function<void()>& then);
/// See `node_protocol::prove_server`. A node of release 0.1.0 only starts the server. The server must then keep passing
/// for `stable_time`. An error names the server, and has its last lines.
void prove(service& replica, const std::string& server, duration stable_time, const admin_answer<void>& answer);
/// The second part of `prove`. Call it on the strand, when the server has just passed.
void observe(service& replica, const std::string& server, duration stable_time, const admin_answer<void>& answer);
/// Answers with this message about the server's failure, and its last lines.
void fail_with_last_lines(service& replica, const std::string& server, const std::string& message,
                          const admin_answer<void>& answer);

using server_step = std::function<void(const std::string& server, const admin_answer<void>&)>;
/// Takes the step for many servers at a time. After a failure it begins no more, and answers with that failure.
void for_all_servers(std::vector<std::string> servers, server_step step, admin_answer<void> answer, executor& strand);

}  // namespace muster::registry
