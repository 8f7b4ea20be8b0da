#pragma once

#include "apps/commands/operate/api_client.hpp"

/// The commands for operators. Each returns its exit status, or the error to print.
namespace muster::apps::operate {

using command_line = config::operate_command_line;

[[nodiscard]] result<int> show_status(const command_line& line);
[[nodiscard]] result<int> list_items(const command_line& line, const api_client& registry);
[[nodiscard]] result<int> command_node(const command_line& line, const api_client& registry);
[[nodiscard]] result<int> promote_replica(const command_line& line);
[[nodiscard]] result<int> rejoin_replica(const command_line& line, const api_client& registry);
[[nodiscard]] result<int> command_takeover(const command_line& line, const api_client& registry);
[[nodiscard]] result<int> forget_member(const command_line& line, const api_client& registry);
/// Runs `muster bootstrap`, which creates a new, empty grid.
[[nodiscard]] result<int> bootstrap_grid(const command_line& line);
/// Runs `muster nodes revoke`, which revokes a machine's certificates.
[[nodiscard]] result<int> revoke_machine(const command_line& line);
/// Runs `muster nodes leave`. It changes the data directory of a stopped node, and calls no replica.
[[nodiscard]] result<int> leave_grid(const command_line& line);
[[nodiscard]] result<int> command_servers(const command_line& line, const api_client& registry);
/// Runs `muster servers restart`, which restarts the selected servers one at a time.
[[nodiscard]] result<int> restart_servers(const command_line& line, const api_client& registry,
                                          const json::array& selected);
/// Fails with `unavailable` if the agent has marked this list of services as stale.
[[nodiscard]] result<void> check_not_stale(const json::array& services);
[[nodiscard]] result<int> command_service(const command_line& line, const api_client& registry);
[[nodiscard]] result<int> watch_services(const command_line& line);
[[nodiscard]] result<int> show_cluster(const command_line& line, const api_client& registry);
/// Runs `muster token create` or `muster token remove`.
[[nodiscard]] result<int> command_token(const command_line& line, const api_client& registry);
/// Prints the logs of the given servers.
[[nodiscard]] result<int> show_logs(const command_line& line, const api_client& registry, const json::array& servers);
[[nodiscard]] result<int> show_logs_by_name(command_line line, const api_client& registry);

}  // namespace muster::apps::operate
