#include "apps/commands/operate/operate_command_line.hpp"

#include <algorithm>
#include <array>

#include "apps/common/program_arguments.hpp"
#include "apps/tree/verb_parser.hpp"

namespace muster::apps {
namespace {

struct operate_noun {
  std::string_view name;
  std::string_view alias;
  std::string_view summary;
  std::string_view description{};
};

constexpr auto operate_nouns = std::to_array<operate_noun>({
    {"servers", "server", "List, start, stop and restart servers; read their logs."},
    {"nodes", "", "List, drain, resume, replace and revoke nodes.",
     "These verbs also work with `muster node`. Without a verb, `muster node` runs a node."},
    {"replicas", "replica", "List, promote, rejoin and forget replicas; pause failover."},
    {"backup", "backups", "Back up and restore a running grid."},
    {"services", "service", "List, watch, register and deregister services."},
    {"cluster", "clusters", "List the members, keys and singletons of an actor cluster."},
    {"token", "tokens", "Create, list and remove bearer tokens."},
});

/// Adds an option that is sent as the query parameter of the same name: `--delay 5s` becomes `delay=5s`.
CLI::Option* add_parameter(CLI::App& parser, operate_command_line::pairs& to, const std::string& option,
                           const char* type_name, const char* description) {
  const auto set = [&to, key = option.substr(option.find("--") + 2)](const std::string& value) {
    to.emplace_back(key, value);
  };
  return parser.add_option_function<std::string>(option, set, description)->type_name(type_name);
}

/// Adds a repeatable option. Each of its values is sent as a query parameter with the option's name.
void add_parameters(CLI::App& parser, operate_command_line::pairs& to, const std::string& option, const char* type_name,
                    const char* description) {
  add_parameter(parser, to, option, type_name, description)->trigger_on_parse();
}

/// Adds a flag that is sent as the query parameter of the same name.
void add_switch(CLI::App& parser, operate_command_line::pairs& to, const std::string& option, const char* description) {
  parser.add_flag_callback(option, [&to, key = option.substr(2)] { to.emplace_back(key, "true"); }, description);
}

void add_log_options(verb_parser& parser, operate_command_line& line) {
  parser.add_flag("-f,--follow", line.follows, "Keep running, and show new lines.");
  add_parameter(parser, line.parameters, "-n,--lines", "N",
                "Start with the last N lines, up to 1000000. Use -1 for all lines. Default: 100.");
  add_parameter(parser, line.parameters, "--file", "LOG",
                "The log to show: `stdout`, `stderr`, or the path of one of the server's <log> elements. Default: both "
                "`stdout` and `stderr`.");
  parser
      .add_flag(
          "-t,--timestamps", line.shows_times,
          "Prefix each line with the time at which the node read it. Applies only to programs that do not use Ice.")
      ->excludes("--file");
}

void add_no_options(verb_parser& /*parser*/, operate_command_line& /*line*/) {}

void add_list_options(verb_parser& parser, operate_command_line& line) {
  parser.add_flag("-q,--quiet", line.writes_names, "Write only the names.");
}

void add_status_options(verb_parser& parser, operate_command_line& line) {
  parser.manual.exit_status =
      "0 no problem; 1 failed (standard error says why); 2 wrong usage; 3 the grid has a problem.";
  parser.add_flag("-w,--watch", line.follows, "Keep running, and show each change.");
}

void add_bootstrap_options(verb_parser& parser, operate_command_line& line) {
  add_switch(parser, line.parameters, "--force", "Bootstrap even if a server agent listed in --join does not respond.");
}

void add_program_log_options(verb_parser& parser, operate_command_line& line) {
  parser.add_operand("NAME", line.name, "An application, a deployed service, a replica group or a server.")
      ->type_name("APP|GROUP|SERVER");
  add_log_options(parser, line);
}

/// Adds the operands and the options that select servers. The operands are stored in `selection` with the key `id`.
void add_server_operands(verb_parser& parser, operate_command_line& line, std::string_view sequel) {
  const auto select = [&line](const std::vector<std::string>& words) {
    for (const auto& word : words) line.selection.emplace_back("id", word);
  };
  const auto text = fmt::format(
      "Server ids, or up to 32 patterns such as `'shop-*'`{}. An id or pattern that matches no server is an error.",
      sequel);
  parser.add_option_function<std::vector<std::string>>("SERVER", select, text)->type_name("");
  add_parameter(parser, line.selection, "--node", "NODE", "Select only the servers on this node.");
  add_parameter(parser, line.selection, "--app", "APP", "Select only the servers of this application.");
  add_parameter(
      parser, line.selection, "--group", "GROUP",
      "Select only the members of this replica group. If there is no such group, GROUP names a deployed service.");
}

void add_server_list_options(verb_parser& parser, operate_command_line& line) {
  add_server_operands(parser, line, /*sequel=*/"");
  add_list_options(parser, line);
}

void add_server_selection(verb_parser& parser, operate_command_line& line) {
  add_server_operands(parser, line, /*sequel=*/"");
}

void add_signal_options(verb_parser& parser, operate_command_line& line) {
  add_server_operands(parser, line, ", followed by the signal");
  parser.get_option("SERVER")->type_name("[SERVER...] SIGNAL");
}

void add_server_log_options(verb_parser& parser, operate_command_line& line) {
  add_server_selection(parser, line);
  add_log_options(parser, line);
}

void add_restart_options(verb_parser& parser, operate_command_line& line) {
  add_server_selection(parser, line);
  add_parameter(parser, line.parameters, "--delay", "TIME",
                "How long a server keeps running after it is withdrawn from discovery, up to 24h. Default: 1s.")
      ->check(check_delay);
  add_parameter(parser, line.parameters, "--stable", "TIME",
                "How long each server must keep passing its health checks before the restart continues, up to 24h. "
                "Default: 0s.")
      ->check(check_delay);
  add_switch(
      parser, line.parameters, "--allow-down",
      "Skip nodes that are down or have a failing disk, and restart even the last available instance of a service.");
}

void add_service_list_options(verb_parser& parser, operate_command_line& line) {
  add_parameters(parser, line.selection, "--tag", "TAG", "List only services with this tag. May be repeated.");
  add_list_options(parser, line);
}

void add_service_operand(verb_parser& parser, operate_command_line& line) {
  parser.add_operand("SERVICE", line.name, "The service's name.");
}

void add_watch_options(verb_parser& parser, operate_command_line& line) {
  add_service_operand(parser, line);
  parser.get_option("SERVICE")->required(false);
}

void add_registration_options(verb_parser& parser, operate_command_line& line) {
  add_service_operand(parser, line);
  auto& to = line.parameters;
  add_parameter(parser, to, "--port", "PORT", "The instance's port, from 0 to 65535.")->required();
  add_parameter(parser, to, "--address", "HOST", "The instance's address. Default: this machine's address.");
  add_parameter(parser, to, "--id", "ID",
                "The instance's id. When you register with an agent, it must be unique only on that machine. With a "
                "standalone replica, it must be unique in the grid. Default: the service's name.");
  add_parameters(parser, to, "--tag", "TAG", "Add a tag to the instance. May be repeated.");
  add_parameters(parser, to, "--meta", "KEY=VALUE", "Add metadata to the instance. May be repeated.");
  add_parameter(parser, to, "--ttl", "TIME",
                "Add a TTL check, which fails unless you run the command again within this time, from 100ms to 24h.");
  add_parameter(parser, to, "--http", "URL", "Add an HTTP check, which passes while this URL returns a 2xx status.");
  add_parameter(parser, to, "--tcp", "HOST:PORT", "Add a TCP check, which passes while this port accepts connections.");
  add_parameter(parser, to, "--interval", "TIME",
                "The interval between --http or --tcp checks, from 100ms to 24h. Default: 10s.");
  add_parameter(parser, to, "--remove-after", "TIME",
                "Deregister the instance after its check has been failing for this long, up to 24h. Default: never.");
}

void add_instance_operand(verb_parser& parser, operate_command_line& line) {
  parser.add_operand("INSTANCE", line.name, "The instance's id.");
}

void add_maintenance_options(verb_parser& parser, operate_command_line& line) {
  add_instance_operand(parser, line);
  add_parameter(parser, line.parameters, "--reason", "TEXT", "The reason for the maintenance.");
  add_switch(parser, line.parameters, "--end", "End the maintenance, and return the instance to service.");
}

void add_leave_options(verb_parser& parser, operate_command_line& line) {
  parser.add_operand("DIR", line.name, "The data directory: a node's IceGrid.Node.Data, or an agent's --data.");
}

void add_node_operand(verb_parser& parser, operate_command_line& line) {
  parser.add_operand("NODE", line.name, "The node's name.");
}

void add_replace_options(verb_parser& parser, operate_command_line& line) {
  parser.manual.exit_status = "0 no server remains on OLD_NODE; 1 failed, or a server remains; 2 wrong usage.";
  parser.add_operand("OLD_NODE", line.name, "The node that is dead, or that you are retiring.");
  parser.add_operand("NEW_NODE", line.successor, "The node that takes its copies. It must be up, and run programs.");
  add_switch(parser, line.parameters, "--dry-run", "Show which copies would move, without changing anything.");
  add_switch(parser, line.parameters, "--allow-down", "Move even the last available instance of a service.");
}

void add_revoke_options(verb_parser& parser, operate_command_line& line) {
  add_node_operand(parser, line);
  add_parameter(parser, line.parameters, "--until", "MS",
                "Revoke the certificates issued up to this time instead of up to now, in milliseconds since 1970. "
                "The problem revocation_missing reports the value to use.");
}

void add_drain_options(verb_parser& parser, operate_command_line& line) {
  add_node_operand(parser, line);
  add_parameter(parser, line.parameters, "--delay", "TIME",
                "How long to wait before stopping the servers, up to 24h. Set this to the clients' "
                "Ice.Default.LocatorCacheTimeout so that they switch to other servers first. Default: 5s.")
      ->check(check_delay);
  add_switch(parser, line.parameters, "--force",
             "Drain the node even if this leaves a replica group or a deployed service with no members.");
}

void add_replica_operand(verb_parser& parser, operate_command_line& line) {
  parser.add_operand("REPLICA", line.name, "The replica's name.");
}

void add_promote_options(verb_parser& parser, operate_command_line& line) {
  add_replica_operand(parser, line);
  add_switch(parser, line.parameters, "--force",
             "Replace a failed master even if another replica or a node knows of changes that REPLICA does not have. "
             "Those changes are lost.");
}

void add_save_options(verb_parser& parser, operate_command_line& line) {
  parser.add_operand("DIR", line.name, "The directory for the backup. It must be new or empty.");
  add_switch(parser, line.parameters, "--stale", "If there is no master, back up any replica. Its data may be stale.");
}

void add_restore_options(verb_parser& parser, operate_command_line& line) {
  parser.add_operand("DIR", line.name, "A backup directory created by `muster backup save` or `muster db backup`.");
  add_parameter(parser, line.parameters, "--app", "APP", "Restore only this application.");
  add_switch(parser, line.parameters, "--allow-down",
             "Also deploy servers on nodes that are down or drained, and restart even the last available instance of a "
             "service.");
  add_switch(parser, line.parameters, "--dry-run", "Show the differences, without changing anything.");
  add_switch(parser, line.parameters, "--force",
             "Also remove anything that is not in the backup. Removing a server deletes its data.");
}

void add_token_operand(verb_parser& parser, operate_command_line& line) {
  parser.add_operand("TOKEN", line.name, "The token's name, not its secret.");
}

void add_new_token_options(verb_parser& parser, operate_command_line& line) {
  parser.add_operand("NAME", line.name, "The token's name, which appears as the user in the event log.");
  add_parameter(parser, line.parameters, "--right", "RIGHT",
                "The token's access level: `read`, `register` or `admin`. Default: `read`.")
      ->check(CLI::IsMember({"read", "register", "admin"}).description(""));
}

struct operate_row {
  std::string_view noun;
  std::string_view verb;  ///< empty for a command without verbs, such as `muster status`
  operate_verb action;
  operate_connection connection;
  void (*add_options)(verb_parser&, operate_command_line&);
  std::string_view summary;
  std::string_view example;
  std::string_view description{};
  std::string_view alias{};
};

using via = operate_connection;

constexpr auto operate_rows = std::to_array<operate_row>({
    {"status", "", operate_verb::status, via::any_replica, add_status_options,
     "Show the grid's problems, replicas, nodes and servers.", "--watch",
     "Problems are listed first, followed by any rollouts."},
    {"bootstrap", "", operate_verb::bootstrap, via::local_agent, add_bootstrap_options,
     "Bootstrap a new grid from server agents that have no data.", "--json",
     "Run this command once, on the machine of any server agent, as root or as the agent's user. That agent becomes "
     "the master, and writes the first token to `admin-token` in its data directory. The command fails if any server "
     "agent already has data.\n"
     "If all server agents have lost their data, the other machines keep their programs running. Restore a backup "
     "afterwards, or deploy the programs again."},
    {"logs", "", operate_verb::logs, via::any_replica, add_program_log_options,
     "Show the output of all copies of a program.", "web -f",
     "With --follow, the output includes copies that start later.", "log"},
    {"servers", "list", operate_verb::servers_list, via::any_replica, add_server_list_options,
     "List servers with their state, uptime, restarts and last failure.", "--node node1"},
    {"servers", "describe", operate_verb::servers_describe, via::any_replica, add_server_selection,
     "Show detailed information about servers.", "shop-1"},
    {"servers", "start", operate_verb::servers_start, via::any_replica, add_server_selection,
     "Start servers, and wait until they are active.", "'shop-*'"},
    {"servers", "stop", operate_verb::servers_stop, via::any_replica, add_server_selection,
     "Stop servers, and wait until they have exited.", "--app Shop",
     "To prevent the servers from starting again, run `muster servers disable` first."},
    {"servers", "restart", operate_verb::servers_restart, via::any_replica, add_restart_options,
     "Restart servers one at a time (a rolling restart).", "--group Tills",
     "Each server is withdrawn from discovery, restarted and checked before the next. The restart is a rollout, so it "
     "continues if you interrupt the command. It stops at the first failure. To cancel it, run `muster app undo`."},
    {"servers", "enable", operate_verb::servers_enable, via::any_replica, add_server_selection,
     "Allow servers to start, and make them visible to clients.", "shop-1"},
    {"servers", "disable", operate_verb::servers_disable, via::any_replica, add_server_selection,
     "Prevent servers from starting, and hide them from clients.", "shop-1"},
    {"servers", "signal", operate_verb::servers_signal, via::any_replica, add_signal_options,
     "Send a signal to servers.", "shop-1 SIGHUP"},
    {"servers", "logs", operate_verb::servers_logs, via::any_replica, add_server_log_options,
     "Show the output of servers.", "--group Tills -f", "", "log"},
    {"nodes", "list", operate_verb::nodes_list, via::any_replica, add_list_options,
     "List the nodes, with their addresses and when their certificates expire.", "--json"},
    {"nodes", "describe", operate_verb::nodes_describe, via::any_replica, add_node_operand,
     "Show detailed information about a node.", "node1"},
    {"nodes", "drain", operate_verb::nodes_drain, via::master_first, add_drain_options,
     "Withdraw a node's adapters from discovery, wait, then stop its servers.", "node1 --delay 30s",
     "The command returns when all of the node's servers have stopped. Draining continues if you interrupt the "
     "command, and the node stays drained across restarts."},
    {"nodes", "resume", operate_verb::nodes_resume, via::any_replica, add_node_operand,
     "Allow a drained node to run its servers again.", "node1"},
    {"nodes", "replace", operate_verb::nodes_replace, via::master, add_replace_options,
     "Move the copies of `muster run` from one node to another.", "web7 web8 --dry-run",
     "Each program gets a rolling update, which is rolled back if it fails. Files and data do not move, so install the "
     "programs on NEW_NODE first. The command names the servers that it cannot move, such as those of descriptors. If "
     "it is interrupted, run it again."},
    {"nodes", "forget", operate_verb::nodes_forget, via::master, add_node_operand,
     "Stop reporting a permanently removed agent as missing.", "web7",
     "The command also succeeds if the grid has already forgotten the agent."},
    {"nodes", "revoke", operate_verb::nodes_revoke, via::any_replica, add_revoke_options,
     "Revoke all certificates issued to a machine so far.", "web7",
     "Replicas and agents close their connections with the machine, and reject new connections that use a revoked "
     "certificate. The command lists the programs whose secrets the machine has received.\n"
     "A revocation cannot be undone, but you can issue a new certificate for the same name. You cannot revoke the "
     "master's certificates."},
    {"nodes", "leave", operate_verb::nodes_leave, via::none, add_leave_options,
     "Detach a stopped node or agent on this machine from its grid.", "/var/lib/muster-agent",
     "The node or agent can then join another grid."},
    {"replicas", "list", operate_verb::replicas_list, via::any_replica, add_list_options,
     "List the replicas with their role, term, lag and version.", "--json"},
    {"replicas", "promote", operate_verb::replicas_promote, via::master_or_successor, add_promote_options,
     "Promote a replica to master.", "Slave1",
     "If the current master is running, it hands over its role (a switchover). If it is down, the replica replaces it "
     "(a manual failover)."},
    {"replicas", "rejoin", operate_verb::replicas_rejoin, via::any_agent, add_replica_operand,
     "Back up a replica's data, and replace it with the master's.", "Slave2",
     "Use this command when the master rejects a replica, or when a replica's data differs from the master's. No "
     "process restarts. The replica keeps its previous data as a backup next to its database."},
    {"replicas", "pause", operate_verb::replicas_pause, via::any_replica, add_no_options,
     "Pause automatic failover in a grid with an arbiter.", "--json"},
    {"replicas", "resume", operate_verb::replicas_resume, via::any_replica, add_no_options,
     "Resume automatic failover.", "--json"},
    {"replicas", "forget", operate_verb::replicas_forget, via::master, add_replica_operand,
     "Make the master forget a permanently removed slave.", "Slave2"},
    {"backup", "save", operate_verb::backup_save, via::any_replica, add_save_options,
     "Download a backup of the master's data, and verify it.", "/backup/2026-01-31",
     "You can restore the backup with `muster backup restore` or `muster db restore`. It contains the --env values of "
     "all stored versions, which may include secrets."},
    {"backup", "restore", operate_verb::backup_restore, via::master, add_restore_options,
     "Restore a backup into the running grid.", "/backup/2026-01-31 --dry-run",
     "The command restores applications, well-known objects and external nodes. It does not change tokens, revocations "
     "or the registrations made by programs. If it is interrupted, run it again."},
    {"services", "list", operate_verb::services_list, via::any_agent, add_service_list_options,
     "List services from all sources, with the health of their instances.", "--tag http"},
    {"services", "describe", operate_verb::services_describe, via::any_agent, add_service_operand,
     "Show a service's instances, with their health checks and history.", "web"},
    {"services", "watch", operate_verb::services_watch, via::any_replica, add_watch_options,
     "Watch all services, or the instances of one service, for changes.", "web"},
    {"services", "register", operate_verb::services_register, via::any_agent, add_registration_options,
     "Register an instance of a service.", "web --id web-1 --port 8080 --tcp localhost:8080",
     "The instance can have one health check: --ttl, --http or --tcp."},
    {"services", "deregister", operate_verb::services_deregister, via::any_agent, add_instance_operand,
     "Remove a registered instance.", "web-1"},
    {"services", "maintenance", operate_verb::services_maintenance, via::any_agent, add_maintenance_options,
     "Start or end maintenance, which takes a registered instance out of service.", "web-1 --reason 'new disk'"},
    {"cluster", "members", operate_verb::cluster_members, via::any_replica, add_no_options,
     "List the members of the actor cluster that the registry has joined.", "--json", "", "member"},
    {"cluster", "keys", operate_verb::cluster_keys, via::any_replica, add_no_options,
     "List the cluster's keys, and the nodes on which their actors run.", "--json", "", "key"},
    {"cluster", "singletons", operate_verb::cluster_singletons, via::any_replica, add_no_options,
     "List the cluster's singletons, and where they run.", "--json", "", "singleton"},
    {"token", "create", operate_verb::token_create, via::master, add_new_token_options,
     "Print a new bearer token, and store its hash in the grid's database.", "deployer --right admin",
     "The token is shown only once. A grid can have up to 1000 tokens."},
    {"token", "list", operate_verb::token_list, via::any_replica, add_list_options, "List the tokens in the database.",
     "--json"},
    {"token", "remove", operate_verb::token_remove, via::master, add_token_operand,
     "Revoke a token that is stored in the database.", "deployer"},
});

/// Checks that a command for servers selects some. For `signal`, it first takes the signal from the last operand.
result<void> check_selection(const operate_row& row, operate_command_line& line) {
  if (row.action == operate_verb::servers_signal) {
    const auto last = std::ranges::find(line.selection.rbegin(), line.selection.rend(), "id",
                                        &operate_command_line::pairs::value_type::first);
    if (last == line.selection.rend() || line.selection.size() < 2) {
      return fail(errc::invalid_argument, "name the servers and then the signal, as in: {} {}", line.program,
                  row.example);
    }
    line.parameters.emplace_back("signal", last->second);
    line.selection.erase(std::prev(last.base()));
  }
  if (row.action == operate_verb::servers_list || !line.selection.empty()) return {};
  return fail(errc::invalid_argument, "name the servers by id, pattern ('*' for all), --node, --app or --group");
}

void declare_operate_verb(verb_parser& parser, const operate_row& row, operate_command_line& line) {
  parser.description(std::string{row.summary});
  if (!row.alias.empty()) parser.alias(std::string{row.alias});
  parser.manual = {.description = std::string{row.description}, .examples = fmt::format("{{program}} {}", row.example)};
  row.add_options(parser, line);
  add_json_option(parser, line.writes_json);
  if (row.connection != via::none) add_connection_options(parser, line.properties);
  parser.accept_properties(line.properties);
  parser.on_parsed([&]() -> result<void> {
    line.noun = row.noun;
    line.verb = row.verb;
    line.program = parser.full_name();
    line.action = row.action;
    line.connection = row.connection;
    if (row.action == operate_verb::nodes_replace && line.name == line.successor) {
      return fail(errc::invalid_argument, "OLD_NODE and NEW_NODE must be different nodes");
    }
    return parser.get_option_no_throw("SERVER") != nullptr ? check_selection(row, line) : result<void>{};
  });
}

}  // namespace

void declare_operate(verb_parser& noun, operate_command_line& line) {
  for (const auto& row : operate_nouns) {
    if (row.name != noun.get_name()) continue;
    noun.description(std::string{row.summary});
    noun.manual.description = row.description;
    if (!row.alias.empty()) noun.alias(std::string{row.alias});
  }
  for (const auto& row : operate_rows) {
    if (row.noun != noun.get_name()) continue;
    declare_operate_verb(row.verb.empty() ? noun : noun.add_verb(std::string{row.verb}), row, line);
  }
}

bool is_operate_command(std::string_view noun) {
  return noun != "token" && std::ranges::count(operate_rows, noun, &operate_row::noun) != 0;
}

bool is_token_verb(std::span<const std::string> arguments) {
  // With `--file`, the word after `token` is always a token's name, even if it looks like a verb.
  if (arguments.size() < 2 || arguments.front() != "token" ||
      std::ranges::any_of(arguments, [](const auto& word) { return word.starts_with("--file"); })) {
    return false;
  }
  return std::ranges::any_of(operate_rows,
                             [&](const auto& row) { return row.noun == "token" && row.verb == arguments[1]; });
}

result<operate_command_line> parse_operate_command_line(std::span<const std::string> arguments) {
  return parse_verb("muster " + arguments.front(), declare_operate, arguments.subspan(1));
}

}  // namespace muster::apps
