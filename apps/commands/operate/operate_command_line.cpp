#include "apps/commands/operate/operate_command_line.hpp"

#include <algorithm>
#include <array>

#include "apps/common/program_arguments.hpp"
#include "apps/tree/verb_parser.hpp"

namespace muster::config {
namespace {

struct operate_noun {
  std::string_view name;
  std::string_view alias;
  std::string_view summary;
  std::string_view description{};
};

constexpr auto operate_nouns = std::to_array<operate_noun>({
    {"servers", "server", "List, start, stop and restart servers; read their logs."},
    {"nodes", "", "List, drain, resume and revoke nodes.",
     "The verbs also work after `muster node`, which without one runs a node."},
    {"replicas", "replica", "List, promote, rejoin and forget replicas; pause takeover."},
    {"backup", "backups", "Save the data of a running grid, and restore it."},
    {"services", "service", "List, watch, register and deregister services."},
    {"cluster", "clusters", "List the members, keys and singletons of the joined cluster."},
    {"token", "tokens", "Create, list and remove bearer tokens."},
});

struct operate_row {
  std::string_view noun;
  std::string_view verb;  ///< empty if the noun is the whole command
  std::string_view summary;
  std::string_view example;
  std::string_view description{};
  std::string_view alias{};
};

constexpr auto operate_rows = std::to_array<operate_row>({
    {"status", "", "Show the grid's problems, replicas, nodes and servers.", "--watch",
     "It shows the problems first, and then any rollout."},
    {"bootstrap", "", "Create a new grid from server agents that are all empty.", "--json",
     "Run it once, on the machine of any server agent, as root or as the agent's user. That server becomes the master, "
     "and writes the first token to `admin-token` in its data directory. The command is refused if any server has "
     "data. If all servers have lost their data, restore a backup instead, because a new grid stops the programs of "
     "the former one."},
    {"logs", "", "Show the output of all copies of a program.", "web -f",
     "With --follow it also shows the copies that start later.", "log"},
    {"servers", "list", "List servers with their state, uptime, restarts and last failure.", "--node node1"},
    {"servers", "describe", "Show all that is known about servers.", "shop-1"},
    {"servers", "start", "Start servers, and wait until they are active.", "'shop-*'"},
    {"servers", "stop", "Stop servers, and wait until they have ended.", "--app Shop",
     "Disable them first to keep them from starting again."},
    {"servers", "restart", "Withdraw, restart and check one server at a time.", "--group Tills",
     "It is a rollout, so it goes on if you interrupt the command. It ends at the first failure, or with `muster app "
     "undo`."},
    {"servers", "enable", "Let servers start, and let clients find them.", "shop-1"},
    {"servers", "disable", "Keep servers from starting, and hide them from clients.", "shop-1"},
    {"servers", "signal", "Send a signal to servers.", "shop-1 SIGHUP"},
    {"servers", "logs", "Show the output of servers.", "--group Tills -f", "", "log"},
    {"nodes", "list", "List the nodes.", "--json"},
    {"nodes", "describe", "Show all that is known about a node.", "node1"},
    {"nodes", "drain", "Withdraw a node's adapters, wait, and stop its servers.", "node1 --delay 30s",
     "It returns when no server runs. The node carries on if you interrupt the command, and stays drained across "
     "restarts."},
    {"nodes", "resume", "Let a drained node run its servers again.", "node1"},
    {"nodes", "forget", "Make the grid stop missing an agent that is gone for good.", "web7"},
    {"nodes", "revoke", "End all certificates that were made for a machine until now.", "web7",
     "Replicas and agents close their connections, and refuse new ones. It names the programs whose secrets the "
     "machine has had. This cannot be undone, but a new certificate for the name works. The master cannot be revoked."},
    {"nodes", "leave", "Make a stopped node or agent of this machine forget its grid.", "/var/lib/muster-agent",
     "It can then join another grid."},
    {"replicas", "list", "List the replicas with their role, term, lag and version.", "--json"},
    {"replicas", "promote", "Make a replica the master.", "Slave1",
     "A running master hands over, and a dead one is replaced."},
    {"replicas", "rejoin", "Make a replica save its data, and copy the master's.", "Slave2",
     "It is for a replica that is refused, or whose data differs. No process restarts. The replica keeps its former "
     "data as a backup beside its database."},
    {"replicas", "pause", "With an arbiter: let no slave take over by itself.", "--json"},
    {"replicas", "resume", "Let slaves take over again.", "--json"},
    {"replicas", "forget", "Make the master forget a slave that is retired for good.", "Slave2"},
    {"backup", "save", "Fetch the master's data, and verify it.", "/backup/2026-01-31",
     "`muster db restore` reads the result too. A backup holds the --env values of all stored versions."},
    {"backup", "restore", "Change the running grid to what a backup has.", "/backup/2026-01-31 --dry-run",
     "It restores applications, well-known objects and external nodes. Tokens, revocations and what programs have "
     "registered stay. If it is interrupted, repeat it."},
    {"services", "list", "List the services of all sources, with the health of their instances.", "--tag http"},
    {"services", "describe", "Show a service's instances, with their checks and their history.", "web"},
    {"services", "watch", "Show all services, or the instances of one, and then each change.", "web"},
    {"services", "register", "Register an instance of a service.", "web --id web-1 --port 8080 --tcp localhost:8080",
     "It may have one check: --ttl, --http or --tcp."},
    {"services", "deregister", "Remove a registered instance.", "web-1"},
    {"services", "maintenance", "Take a registered instance out of service, or put it back.",
     "web-1 --reason 'new disk'"},
    {"cluster", "members", "List the members of the cluster of actors that the registry has joined.", "--json", "",
     "member"},
    {"cluster", "keys", "List the cluster's keys, with the nodes of their actors.", "--json", "", "key"},
    {"cluster", "singletons", "List where the cluster's singletons run.", "--json", "", "singleton"},
    {"token", "create", "Print a new bearer token, and store its hash in the grid's database.",
     "deployer --right admin", "The token is shown only this once. A grid holds up to 1000 tokens."},
    {"token", "list", "List the tokens in the database.", "--json"},
    {"token", "remove", "Revoke a token of the database.", "deployer"},
});

/// Adds an option that becomes the route's parameter with the option's long name.
CLI::Option* add_parameter(CLI::App& parser, operate_command_line::pairs& to, const std::string& option,
                           const char* type_name, const char* description) {
  const auto set = [&to, key = option.substr(option.find("--") + 2)](const std::string& value) {
    to.emplace_back(key, value);
  };
  return parser.add_option_function<std::string>(option, set, description)->type_name(type_name);
}

/// Like `add_parameter`, for an option that may be repeated.
void add_parameters(CLI::App& parser, operate_command_line::pairs& to, const std::string& option, const char* type_name,
                    const char* description) {
  add_parameter(parser, to, option, type_name, description)->trigger_on_parse();
}

/// Like `add_parameter`, for a flag.
void add_switch(CLI::App& parser, operate_command_line::pairs& to, const std::string& option, const char* description) {
  parser.add_flag_callback(
      option, [&to, key = option.substr(2)] { to.emplace_back(key, "true"); }, description);
}

void add_log_options(verb_parser& parser, operate_command_line& line) {
  parser.add_flag("-f,--follow", line.follows, "Keep running, and show new lines.");
  add_parameter(parser, line.parameters, "-n,--lines", "N",
                "Begin with the last N lines, up to 1000000, or with all for -1. Default: 100.");
  add_parameter(parser, line.parameters, "--file", "LOG",
                "`stdout`, `stderr`, or the path of a <log> of the server. Default: the first two.");
  parser
      .add_flag("-t,--timestamps", line.shows_times,
                "Begin each line of a program without Ice with the time at which its node has read it.")
      ->excludes("--file");
}

void add_server_options(verb_parser& parser, const operate_row& row, operate_command_line& line,
                        std::vector<std::string>& words) {
  const bool signals = row.verb == "signal";
  const auto text = fmt::format("Ids, or up to 32 patterns such as `'shop-*'`{}. One that matches nothing is an error.",
                                signals ? ", and last the signal" : "");
  parser.add_option("SERVER", words, text)->type_name(signals ? "[SERVER...] SIGNAL" : "");
  add_parameter(parser, line.selection, "--node", "NODE", "Only the servers of this node.");
  add_parameter(parser, line.selection, "--app", "APP", "Only those of this application.");
  add_parameter(parser, line.selection, "--group", "GROUP",
                "Only the members of this replica group, or else of this deployed service.");
  if (row.verb == "restart") {
    add_parameter(parser, line.parameters, "--delay", "TIME",
                  "How long a withdrawn member still runs, up to 24h. Default: 1s.")
        ->check(check_delay);
    add_parameter(parser, line.parameters, "--stable", "TIME",
                  "How long each server must keep passing before the restart goes on, up to 24h. Default: 0s.")
        ->check(check_delay);
    add_switch(parser, line.parameters, "--allow-down", "Leave out the nodes that are down, or whose disks fail.");
  }
  if (row.verb == "logs") add_log_options(parser, line);
}

void add_registration_options(verb_parser& parser, operate_command_line::pairs& to) {
  add_parameter(parser, to, "--port", "PORT", "Where the instance answers, from 0 to 65535.")->required();
  add_parameter(parser, to, "--address", "HOST", "Its address. Default: that of this machine.");
  add_parameter(parser, to, "--id", "ID",
                "At an agent, the id counts only on that machine. At a standalone replica it is unique in the "
                "grid. Default: the service's name.");
  add_parameters(parser, to, "--tag", "TAG", "A tag. May be repeated.");
  add_parameters(parser, to, "--meta", "KEY=VALUE", "Metadata. May be repeated.");
  add_parameter(parser, to, "--ttl", "TIME",
                "The instance fails unless you repeat the command within this time, from 100ms to 24h.");
  add_parameter(parser, to, "--http", "URL", "It passes while this URL gives a status of 2xx.");
  add_parameter(parser, to, "--tcp", "HOST:PORT", "It passes while this port accepts connections.");
  add_parameter(parser, to, "--interval", "TIME",
                "The time between the checks of --http or --tcp, from 100ms to 24h. Default: 10s.");
  add_parameter(parser, to, "--remove-after", "TIME",
                "Remove the instance when its check has failed for this time, up to 24h. Default: never.");
}

void add_service_options(verb_parser& parser, const operate_row& row, operate_command_line& line) {
  if (row.verb == "list") {
    add_parameters(parser, line.selection, "--tag", "TAG", "Only services with this tag. May be repeated.");
  } else if (row.verb == "deregister" || row.verb == "maintenance") {
    parser.add_operand("INSTANCE", line.name, "The instance's id.");
  } else {
    parser.add_operand("SERVICE", line.name, "The service's name.")->required(row.verb != "watch");
  }
  if (row.verb == "register") add_registration_options(parser, line.parameters);
  if (row.verb == "maintenance") {
    add_parameter(parser, line.parameters, "--reason", "TEXT", "Why it is out of service.");
    add_switch(parser, line.parameters, "--end", "End the maintenance.");
  }
}

void add_node_options(verb_parser& parser, const operate_row& row, operate_command_line& line) {
  if (row.verb == "leave") {
    parser.add_operand("DIR", line.name, "IceGrid.Node.Data, or an agent's --data.");
  } else if (row.verb != "list") {
    parser.add_operand("NODE", line.name, "The node's name.");
  }
  if (row.verb == "revoke") {
    add_parameter(
        parser, line.parameters, "--until", "MS",
        "Revoke up to this time instead, in milliseconds since 1970. The problem revocation_missing names it.");
  }
  if (row.verb != "drain") return;
  add_parameter(parser, line.parameters, "--delay", "TIME",
                "How long clients may still call, up to 24h. Set it to their Ice.Default.LocatorCacheTimeout if they "
                "should turn away first. Default: 5s.")
      ->check(check_delay);
  add_switch(parser, line.parameters, "--force",
             "Drain it even if a replica group or a deployed service is left without a member.");
}

void add_replica_options(verb_parser& parser, const operate_row& row, operate_command_line& line) {
  if (row.verb == "promote" || row.verb == "forget" || row.verb == "rejoin") {
    parser.add_operand("REPLICA", line.name, "The replica's name.");
  }
  if (row.verb != "promote") return;
  add_switch(parser, line.parameters, "--force",
             "Replace a dead master even if another replica or a node knows of changes that are then lost.");
}

void add_backup_options(verb_parser& parser, const operate_row& row, operate_command_line& line) {
  if (row.verb == "save") {
    parser.add_operand("DIR", line.name, "The directory for the backup. It must be new or empty.");
    return add_switch(parser, line.parameters, "--stale", "Without a master, take the data of any replica.");
  }
  parser.add_operand("DIR", line.name, "A backup of `muster backup save` or `muster db backup`.");
  add_parameter(parser, line.parameters, "--app", "APP", "Restore only this application.");
  add_switch(parser, line.parameters, "--allow-down", "Also deploy servers on nodes that are down or drained.");
  add_switch(parser, line.parameters, "--dry-run", "Only say what differs.");
  add_switch(parser, line.parameters, "--force", "Also remove what the backup lacks. That erases the data of servers.");
}

void add_token_options(verb_parser& parser, const operate_row& row, operate_command_line& line) {
  if (row.verb == "remove") parser.add_operand("TOKEN", line.name, "The token's name, not its secret.");
  if (row.verb != "create") return;
  parser.add_operand("NAME", line.name, "The user that the event log names.");
  add_parameter(parser, line.parameters, "--right", "RIGHT", "read, register or admin. Default: read.")
      ->check(CLI::IsMember({"read", "register", "admin"}).description(""));
}

/// Moves the positional arguments of a verb of `servers` into the line.
result<void> select_servers(const operate_row& row, std::vector<std::string> words, operate_command_line& line) {
  if (row.verb == "signal") {
    if (words.size() < (line.selection.empty() ? 2 : 1)) {
      return fail(errc::invalid_argument, "name the servers and then the signal, as in: {} {}", line.program,
                  row.example);
    }
    line.parameters.emplace_back("signal", words.back());
    words.pop_back();
  }
  for (auto& word : words) line.selection.emplace_back("id", std::move(word));
  if (row.verb == "list" || !line.selection.empty()) return {};
  return fail(errc::invalid_argument, "name the servers by id, pattern ('*' for all), --node, --app or --group");
}

void declare_operate_verb(verb_parser& parser, const operate_row& row, operate_command_line& line) {
  parser.description(std::string{row.summary});
  if (!row.alias.empty()) parser.alias(std::string{row.alias});
  parser.manual = {.description = std::string{row.description}, .examples = fmt::format("{{program}} {}", row.example)};
  auto& words = parser.keep<std::vector<std::string>>();
  if (row.noun == "status") {
    parser.manual.exit_status =
        "0 no problem; 1 failed (standard error says why); 2 wrong usage; 3 the grid has a problem.";
    parser.add_flag("-w,--watch", line.follows, "Keep running, and show each change.");
  }
  if (row.noun == "bootstrap") {
    add_switch(parser, line.parameters, "--force", "Go ahead even if a server of --join does not answer.");
  }
  if (row.noun == "logs") {
    parser.add_operand("NAME", line.name, "An application, a deployed service, a replica group or a server.")
        ->type_name("APP|GROUP|SERVER");
    add_log_options(parser, line);
  }
  if (row.noun == "servers") add_server_options(parser, row, line, words);
  if (row.noun == "services") add_service_options(parser, row, line);
  if (row.noun == "nodes") add_node_options(parser, row, line);
  if (row.noun == "replicas") add_replica_options(parser, row, line);
  if (row.noun == "backup") add_backup_options(parser, row, line);
  if (row.noun == "token") add_token_options(parser, row, line);
  if (row.verb == "list") parser.add_flag("-q,--quiet", line.writes_names, "Write only the names.");
  add_json_option(parser, line.writes_json);
  if (row.verb != "leave") add_connection_options(parser, line.properties);
  parser.accept_properties(line.properties);
  parser.on_parsed([&] {
    line.noun = row.noun;
    line.verb = row.verb;
    line.program = parser.full_name();
    return row.noun == "servers" ? select_servers(row, words, line) : result<void>{};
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
  // `muster token NAME --file FILE` makes a token for a file, whatever the name is.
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

}  // namespace muster::config
