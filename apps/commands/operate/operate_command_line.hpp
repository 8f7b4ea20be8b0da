#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::apps {

class verb_parser;

enum class operate_verb : std::uint8_t {
  status,
  bootstrap,
  logs,
  servers_list,
  servers_describe,
  servers_start,
  servers_stop,
  servers_restart,
  servers_enable,
  servers_disable,
  servers_signal,
  servers_logs,
  nodes_list,
  nodes_describe,
  nodes_drain,
  nodes_resume,
  nodes_replace,
  nodes_forget,
  nodes_revoke,
  nodes_leave,
  replicas_list,
  replicas_promote,
  replicas_rejoin,
  replicas_pause,
  replicas_resume,
  replicas_forget,
  backup_save,
  backup_restore,
  services_list,
  services_describe,
  services_watch,
  services_register,
  services_deregister,
  services_maintenance,
  cluster_members,
  cluster_keys,
  cluster_singletons,
  token_create,
  token_list,
  token_remove,
};

/// Whom a command calls. With an agent, all calls go to that agent, which forwards changes to the master.
enum class operate_connection : std::uint8_t {
  none,
  local_agent,          ///< the server agent on this machine
  any_agent,            ///< like `any_replica`, but an agent need not reach a replica
  any_replica,          ///< the master if it works, and otherwise another replica
  master_first,         ///< like `any_replica`, but it prefers the master to the replica that the user has named
  master_or_successor,  ///< the master if it works, and otherwise the replica that the operand names
  master,
};

/// The parsed command line of a command for operators, such as `muster status`, `servers` or `backup`.
struct operate_command_line {
  using pairs = std::vector<std::pair<std::string, std::string>>;

  std::string help{};  ///< if not empty, only this text is printed
  std::string noun{};
  std::string verb{};       ///< the subcommand, such as `list`; empty for `muster status`
  std::string program{};    ///< the full command, for use in messages
  std::string name{};       ///< the operand: a node, a replica, a service, an instance or a directory
  std::string successor{};  ///< the second operand of `muster nodes replace`
  pairs selection{};        ///< the query parameters that select the items, such as `app` or `node`
  pairs parameters{};       ///< the query parameters of the request that carries out the verb
  pairs properties{};
  bool writes_json{};
  bool writes_names{};  ///< --quiet: print only names
  bool follows{};       ///< --follow or --watch: keep running, and print updates
  bool shows_times{};
  operate_verb action{};
  operate_connection connection{};
};

[[nodiscard]] bool is_operate_command(std::string_view noun);
/// Whether the words are `token create`, `list` or `remove`, and not `token NAME`.
[[nodiscard]] bool is_token_verb(std::span<const std::string> arguments);

/// Parses an operator's command. `arguments` begin with the noun, such as `servers`. Wrong usage fails with
/// `invalid_argument` and a one-sentence message.
[[nodiscard]] result<operate_command_line> parse_operate_command_line(std::span<const std::string> arguments);

/// Declares the verbs of the command `noun`, such as `servers`. Parsing a verb fills `line`.
void declare_operate(verb_parser& noun, operate_command_line& line);

}  // namespace muster::apps
