#pragma once

#include "apps/commands/operate/api_client.hpp"

/// The commands for operators. Each returns its exit status, or the error to print.
namespace muster::apps::operate {

using command_line = operate_command_line;

[[nodiscard]] result<int> show_status(const command_line& line);
/// Prints the list at `/api/v1/ROUTE`. With --quiet, it prints only the field `key` of each item.
[[nodiscard]] result<int> list_items(const command_line& line, std::string_view route, std::string_view key = "name");
[[nodiscard]] result<int> describe_item(const command_line& line, std::string_view route);
/// Deletes the item that the operand names, and prints its name with the word `outcome`.
[[nodiscard]] result<int> remove_item(const command_line& line, std::string_view route, std::string_view outcome);
/// Runs `muster nodes replace`, which moves the copies of `muster run` to another node.
[[nodiscard]] result<int> replace_node(const command_line& line);
/// Runs `muster nodes forget`, which also succeeds if the grid has already forgotten the node.
[[nodiscard]] result<int> forget_node(const command_line& line);
/// Drains or resumes a node.
[[nodiscard]] result<int> change_node(const command_line& line);
[[nodiscard]] result<int> promote_replica(const command_line& line);
[[nodiscard]] result<int> rejoin_replica(const command_line& line);
/// Pauses or resumes automatic failover.
[[nodiscard]] result<int> change_takeover(const command_line& line);
/// Runs `muster bootstrap`, which creates a new, empty grid.
[[nodiscard]] result<int> bootstrap_grid(const command_line& line);
/// Runs `muster nodes revoke`, which revokes a machine's certificates.
[[nodiscard]] result<int> revoke_machine(const command_line& line);
/// Runs `muster nodes leave`. It changes the data directory of a stopped node, and calls no replica.
[[nodiscard]] result<int> leave_grid(const command_line& line);

using servers_command = result<int> (*)(const command_line&, const api_client&, const json::array& servers);
/// Looks up the servers that the command line selects, and runs `command` on them.
[[nodiscard]] result<int> with_selected_servers(const command_line& line, servers_command command);
/// Runs the verb on each server, and prints the outcomes.
[[nodiscard]] result<int> apply_to_servers(const command_line& line, const api_client& registry,
                                           const json::array& servers);
/// Runs `muster servers restart`, which restarts the selected servers one at a time.
[[nodiscard]] result<int> restart_servers(const command_line& line, const api_client& registry,
                                          const json::array& selected);
/// Fails with `unavailable` if the agent has marked this list of services as stale.
[[nodiscard]] result<void> check_not_stale(const json::array& services);
/// Sends a change of a registered instance, and prints its outcome.
[[nodiscard]] result<int> edit_instance(const command_line& line, const std::string& method,
                                        std::initializer_list<std::string_view> path);
[[nodiscard]] result<int> watch_services(const command_line& line);
[[nodiscard]] result<int> show_cluster(const command_line& line);
[[nodiscard]] result<int> create_token(const command_line& line);
/// Prints the logs of the given servers.
[[nodiscard]] result<int> show_logs(const command_line& line, const api_client& registry, const json::array& servers);
[[nodiscard]] result<int> show_logs_by_name(command_line line, const api_client& registry);

}  // namespace muster::apps::operate
