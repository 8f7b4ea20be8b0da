#include "apps/commands/operate/operate_command_line.hpp"

#include <algorithm>
#include <array>

#include "apps/common/program_arguments.hpp"

namespace muster::config {
namespace {

struct operate_row {
  std::string_view noun;
  std::string_view verb;
  std::string_view summary;
  std::string_view example;
};

constexpr auto operate_rows = std::to_array<operate_row>({
    {"status", "", "Show the grid's problems, replicas, nodes and servers.", "--watch"},
    {"logs", "", "Show the output of all copies of a program.", "web -f"},
    {"servers", "list", "List servers with their state, uptime, restarts and last failure.", "--node node1"},
    {"servers", "describe", "Show all that is known about servers.", "shop-1"},
    {"servers", "start", "Start servers, and wait until they are active.", "'shop-*'"},
    {"servers", "stop", "Stop servers; disable them first to keep them from starting again.", "--app Shop"},
    {"servers", "restart", "Withdraw, restart and check one server at a time, until one fails.", "--group Tills"},
    {"servers", "enable", "Let servers start, and let clients find them.", "shop-1"},
    {"servers", "disable", "Keep servers from starting, and hide them from clients.", "shop-1"},
    {"servers", "signal", "Send a signal to servers.", "shop-1 SIGHUP"},
    {"servers", "logs", "Show the output of servers.", "--group Tills -f"},
    {"nodes", "list", "List the nodes.", "--json"},
    {"nodes", "describe", "Show all that is known about a node.", "node1"},
    {"nodes", "drain", "Withdraw a node's adapters, wait, and stop its servers.", "node1 --delay 30s"},
    {"nodes", "resume", "Let a drained node run its servers again.", "node1"},
    {"nodes", "forget", "Make the grid stop missing an agent that is gone for good.", "web7"},
    {"nodes", "leave", "Make a stopped node or agent of this machine forget its grid, so that it can join another.",
     "/var/lib/muster-agent"},
    {"replicas", "list", "List the replicas with their role, term, lag and version.", "--json"},
    {"replicas", "promote", "Make a replica the master: a running master hands over, and a dead one is replaced.",
     "Slave1"},
    {"replicas", "pause", "With an arbiter: let no slave take over by itself.", "--json"},
    {"replicas", "resume", "Let slaves take over again.", "--json"},
    {"replicas", "forget", "Make the master forget a slave that is retired for good.", "Slave2"},
    {"services", "list", "List the services of all sources, with the health of their instances.", "--tag http"},
    {"services", "describe", "Show a service's instances, with their checks and their history.", "web"},
    {"services", "watch", "Show all services, or the instances of one, and then each change.", "web"},
    {"services", "register", "Register an instance; with --ttl, repeat the command to renew it.",
     "web --id web-1 --port 8080 --tcp localhost:8080"},
    {"services", "deregister", "Remove a registered instance.", "web-1"},
    {"services", "maintenance", "Take a registered instance out of service, or put it back.",
     "web-1 --reason 'new disk'"},
    {"cluster", "members", "List the members of the cluster of actors that the registry has joined.", "--json"},
    {"cluster", "keys", "List its keys, with the nodes of their actors.", "--json"},
    {"cluster", "singletons", "List where its singletons run.", "--json"},
    {"token", "create", "Print a new bearer token, and store its hash in the grid's database.",
     "deployer --right admin"},
    {"token", "list", "List the tokens in the database.", "--json"},
    {"token", "remove", "Revoke a token of the database.", "deployer"},
});

std::string overview_of(std::string_view noun) {
  std::string text = fmt::format("Usage: muster {} VERB [ARGUMENTS]\n\n", noun);
  for (const auto& row : operate_rows) {
    if (row.noun == noun) text += fmt::format("  {:<13}{}\n", row.verb, row.summary);
  }
  return fmt::format("{}\nmuster {} VERB --help explains a verb, with an example.\n", text, noun);
}

/// Adds an option that becomes the route's parameter with the option's long name.
CLI::Option* add_parameter(CLI::App& parser, operate_command_line::pairs& to, const std::string& option,
                           const char* type_name, const char* description) {
  const auto set = [&to, key = option.substr(option.find("--") + 2)](const std::string& value) {
    to.emplace_back(key, value);
  };
  return parser.add_option_function<std::string>(option, set, description)->type_name(type_name);
}

void add_log_options(CLI::App& parser, operate_command_line& line) {
  parser.add_flag("-f,--follow", line.follows, "Keep running, and show new lines.");
  add_parameter(parser, line.parameters, "-n,--lines", "N", "Begin with the last N lines (default 100; -1 for all).");
  add_parameter(parser, line.parameters, "--file", "FILE", "stdout, stderr or a <log> (default: the first two).");
}

void add_server_options(CLI::App& parser, operate_command_line& line, std::vector<std::string>& words) {
  parser
      .add_option("ID", words,
                  line.verb == "signal" ? "Ids or patterns such as 'shop-*', and last the signal."
                                        : "Ids, or patterns such as 'shop-*'.")
      ->type_name("");
  add_parameter(parser, line.selection, "--node", "NAME", "Only the servers of this node.");
  add_parameter(parser, line.selection, "--app", "NAME", "Only those of this application.");
  add_parameter(parser, line.selection, "--group", "ID", "Only the members of this replica group or deployed service.");
  if (line.verb == "restart") {
    add_parameter(parser, line.parameters, "--delay", "TIME", "How long a withdrawn member still runs (default 1s).")
        ->check(check_delay);
  }
  if (line.verb == "logs") add_log_options(parser, line);
}

/// Like `add_parameter`, for an option that may be repeated.
void add_parameters(CLI::App& parser, operate_command_line::pairs& to, const std::string& option, const char* type_name,
                    const char* description) {
  add_parameter(parser, to, option, type_name, description)->trigger_on_parse();
}

void add_service_options(CLI::App& parser, operate_command_line& line) {
  auto& to = line.parameters;
  if (line.verb == "list") {
    return add_parameters(parser, line.selection, "--tag", "TAG", "Only services with this tag.");
  }
  const bool names_instance = line.verb == "deregister" || line.verb == "maintenance";
  parser
      .add_option(names_instance ? "ID" : "NAME", line.name,
                  names_instance ? "The instance's id." : "The service's name.")
      ->type_name("")
      ->required(line.verb != "watch");
  if (line.verb == "maintenance") {
    add_parameter(parser, to, "--reason", "TEXT", "Why it is out of service.");
    parser.add_flag_callback(
        "--end", [&to] { to.emplace_back("end", "true"); }, "End the maintenance.");
  }
  if (line.verb != "register") return;
  add_parameter(parser, to, "--port", "PORT", "Where the instance answers.")->required();
  add_parameter(parser, to, "--address", "HOST", "Its address (default: that of this machine).");
  add_parameter(parser, to, "--id", "ID", "Unique in the grid (default: the name).");
  add_parameters(parser, to, "--tag", "TAG", "A tag; may be repeated.");
  add_parameters(parser, to, "--meta", "KEY=VALUE", "Metadata; may be repeated.");
  add_parameter(parser, to, "--ttl", "TIME", "It passes for so long.");
  add_parameter(parser, to, "--http", "URL", "It passes while this gives a status of 2xx.");
  add_parameter(parser, to, "--tcp", "HOST:PORT", "It passes while this accepts connections.");
  add_parameter(parser, to, "--interval", "TIME", "Between the checks of --http or --tcp (default 10s).");
  add_parameter(parser, to, "--remove-after", "TIME", "Remove it when it has failed for so long.");
}

void add_operate_options(CLI::App& parser, operate_command_line& line, std::vector<std::string>& words) {
  parser.set_help_flag("-h,--help", "Show this text.");
  if (line.verb == "leave") {
    parser.add_option("DIR", line.name, "IceGrid.Node.Data, or an agent's --data.")->type_name("")->required();
    return;
  }
  if (line.noun == "status") {
    parser.add_flag("-w,--watch", line.follows, "Keep running, and show each change.");
  } else if (line.noun == "logs") {
    parser.add_option("NAME", line.name, "An application, a deployed service, a replica group or a server.")
        ->type_name("")
        ->required();
    add_log_options(parser, line);
  } else if (line.noun == "servers") {
    add_server_options(parser, line, words);
  } else if (line.noun == "services") {
    add_service_options(parser, line);
  } else if (line.verb == "promote" || line.verb == "forget" ||
             ((line.noun == "nodes" || line.noun == "token") && line.verb != "list")) {
    parser.add_option("NAME", line.name, "Its name.")->type_name("")->required();
  }
  if (line.verb == "promote") {
    parser.add_flag_callback(
        "--force", [&line] { line.parameters.emplace_back("force", "true"); },
        "Replace a dead master even if another replica has changes that are then lost.");
  }
  if (line.verb == "create") {
    add_parameter(parser, line.parameters, "--right", "RIGHT", "read (default), register or admin.")
        ->check(CLI::IsMember({"read", "register", "admin"}).description(""));
  }
  if (line.verb == "drain") {
    add_parameter(parser, line.parameters, "--delay", "TIME", "How long clients may still call (default 5s).")
        ->check(check_delay);
    parser.add_flag_callback(
        "--force", [&line] { line.parameters.emplace_back("force", "true"); },
        "Even if a replica group or a deployed service is left without a member.");
  }
  if (line.verb == "list") parser.add_flag("-q,--quiet", line.writes_names, "Write only the names.");
  parser.add_flag("--json", line.writes_json, "Write JSON.");
  add_connection_options(parser, line.properties);
}

result<operate_command_line> parse_operate_verb(const operate_row& row, std::span<const std::string> arguments) {
  operate_command_line line{.noun = std::string{row.noun},
                            .verb = std::string{row.verb},
                            .program = fmt::format("muster {}{}{}", row.noun, row.verb.empty() ? "" : " ", row.verb)};
  CLI::App parser{std::string{row.summary}, line.program};
  std::vector<std::string> words;
  add_operate_options(parser, line, words);
  if (std::ranges::any_of(arguments, asks_for_help)) {
    const auto footer = fmt::format(
        "The command also accepts Ice's properties: --Ice.Config=FILE, --IceSSL.CAs=FILE, ...\n\nEXAMPLE\n  {} {}\n\n"
        "EXIT STATUS\n  0 success; 1 refused or failed (standard error says why); 2 wrong usage{}.\n",
        line.program, row.example, row.noun == "status" ? "; 3 there is a problem" : "");
    return operate_command_line{.help = help_text(parser, line.program, /*column_width=*/24, footer)};
  }
  const auto properties = parse_arguments(parser, line.program, arguments, "this verb takes no further word");
  if (!properties) return fail(properties.error());
  line.properties.insert(line.properties.begin(), properties->begin(), properties->end());
  if (row.verb == "signal") {
    if (words.size() < (line.selection.empty() ? 2 : 1)) {
      return fail(errc::invalid_argument, "name the servers and then the signal, as in: {} {}", line.program,
                  row.example);
    }
    line.parameters.emplace_back("signal", words.back());
    words.pop_back();
  }
  for (auto& word : words) line.selection.emplace_back("id", std::move(word));
  if (row.noun == "servers" && row.verb != "list" && line.selection.empty()) {
    return fail(errc::invalid_argument, "name the servers by id, pattern ('*' for all), --node, --app or --group");
  }
  return line;
}

}  // namespace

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
  const std::string& noun = arguments.front();
  if (const auto* row = std::ranges::find(operate_rows, noun, &operate_row::noun); row->verb.empty()) {
    return parse_operate_verb(*row, arguments.subspan(1));
  }
  if (arguments.size() == 1 || asks_for_help(arguments[1])) return operate_command_line{.help = overview_of(noun)};
  for (const auto& row : operate_rows) {
    if (row.noun == noun && row.verb == arguments[1]) return parse_operate_verb(row, arguments.subspan(2));
  }
  return fail(errc::invalid_argument, "{}: no such verb; muster {} --help lists the verbs", arguments[1], noun);
}

}  // namespace muster::config
