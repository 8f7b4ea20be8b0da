#include "apps/commands/receptionist/receptionist_command_line.hpp"

#include <CLI/CLI.hpp>

#include "apps/common/program_arguments.hpp"

namespace muster::config {
namespace {

constexpr std::string_view log_level_property = "Muster.Log.Level";

constexpr const char* receptionist_description =
    "Runs one cluster node with a receptionist, which lists actors by key. Use it by hand or from scripts. It reads "
    "commands from standard input, and writes events and answers to standard output.";

constexpr const char* receptionist_footer = R"(
COMMANDS, one on each line; put words with spaces in double quotes
  register KEY NAME [--keep]  register the actor NAME under KEY; creates the actor if necessary;
                              with --keep the registration remains after the actor has stopped
  deregister KEY NAME         remove the registration; the actor continues to run
  stop NAME                   stop the actor
  find KEY                    show the registered actors once
  subscribe KEY [NAME]        show the registered actors now and after each change; with NAME, that actor subscribes
  unsubscribe KEY [NAME]      end the subscription
  send KEY TEXT               send TEXT to all reachable actors under KEY that accept the message type muster.echo
  watch KEY                   report when any of the currently registered actors stops
  keys [PREFIX]               show the keys with registered actors
  members                     show the members of the cluster
  stats                       show counters
  leave                       leave the cluster, but continue to answer commands
  quit                        leave the cluster and exit; the end of the input does the same
  help                        show this list

PROPERTIES
  Give any property of the cluster (docs/reference/actor-properties.md), of Ice or of IceSSL as --Name=Value, or in a file.
  Name the file with --config, or with --Ice.Config=FILE if it has Ice's format. The command line overrides both.

EXAMPLES
  A cluster of two nodes on this machine, in two terminals:
    {program} --name A --listen "tcp -h 127.0.0.1 -p 4070"
    {program} --name B --seed "tcp -h 127.0.0.1 -p 4070"
  then, in A:
    register printer laser
  and in B:
    subscribe printer
    send printer "hello, printers"

  The same for a script, with one JSON object on each line (docs/reference/actor-command.md):
    {program} --name B --seed "tcp -h 127.0.0.1 -p 4070" --json

EXIT STATUS
  0 stopped on request; 1 the configuration is invalid, the start failed, the node was forced to leave the cluster,
  or its output was closed. One line on standard error says why.
)";

/// The parser for the options, with the variables for their values.
struct receptionist_parser {
  explicit receptionist_parser(std::string_view program) : app{receptionist_description, std::string{program}} {
    app.set_help_flag();  // without arguments, this removes CLI11's own --help
    app.add_flag("-h,--help", shows_help, "Show this text.");
    app.add_flag("-v,--version", shows_version, "Show the version.");
    app.add_option("--name", out.name, "Name of this node, unique in the cluster.")->type_name("NAME");
    app.add_option("--listen", out.listen,
                   "Ice endpoints at which other nodes connect to this one, such as 'tcp -h 127.0.0.1 -p 4070' or "
                   "'ssl -p 4070'. The default is any free port of the loopback address.")
        ->type_name("ENDPOINTS");
    app.add_option("--seed", out.seeds,
                   "The endpoint of a node in the cluster to join; may be given several times. Without a seed, this "
                   "node starts a new cluster.")
        ->type_name("ENDPOINT")
        ->allow_extra_args(false);
    app.add_option("--config", file, "A configuration file (docs/reference/actor-properties.md).")->type_name("FILE");
    app.add_flag("--json", out.writes_json, "Write one JSON object on each line, for scripts.");
  }

  CLI::App app;
  receptionist_command_line out;
  std::optional<std::string> file;
  bool shows_help{};
  bool shows_version{};
};

}  // namespace

result<receptionist_command_line> parse_receptionist_command_line(std::string_view program,
                                                                  std::span<const std::string> arguments) {
  receptionist_parser parser{program};
  auto properties = parse_arguments(
      parser.app, program, arguments,
      "not expected here; commands come on standard input, and a property is given as --Name=Value in one argument");
  if (!properties) return fail(std::move(properties).error());

  auto& out = parser.out;
  out.properties = *std::move(properties);
  using action = receptionist_command_line::action;
  out.requested = parser.shows_help ? action::show_help : parser.shows_version ? action::show_version : action::run;
  out.file = std::move(parser.file);
  return std::move(out);
}

result<property_map> merge_receptionist_properties(property_map from_files, const receptionist_command_line& line) {
  property_map merged = std::move(from_files);
  for (const auto& [name, value] : line.properties) merged.insert_or_assign(name, value);
  if (!line.name.empty()) merged.insert_or_assign("cluster.node-name", line.name);
  if (!line.listen.empty()) merged.insert_or_assign("cluster.listen", line.listen);
  if (!line.seeds.empty()) {
    std::string seed_list;
    for (const auto& seed : line.seeds) {
      if (seed.empty() || seed.find(',') != std::string::npos) {
        return fail(errc::invalid_argument,
                    "--seed '{}': give one endpoint, without a comma; repeat --seed for each further endpoint", seed);
      }
      seed_list += (seed_list.empty() ? "" : ", ") + seed;
    }
    merged.insert_or_assign("cluster.seeds", std::move(seed_list));
  }
  // An unknown property name is probably a typo. Names that begin with "cluster." or "Ice" are checked later, by the
  // code that reads them.
  for (const auto& [name, value] : merged) {
    if (!name.starts_with("cluster.") && !name.starts_with("Ice") && name != log_level_property && !value.empty()) {
      return fail(errc::invalid_argument,
                  "{} is '{}'; only properties below cluster, Ice and IceSSL, and {} are allowed", name, value,
                  log_level_property);
    }
  }
  // By default, log only warnings and errors. On a terminal, routine log lines would clutter the program's output.
  merged.try_emplace(std::string{log_level_property}, "warning");
  const auto name = merged.find("cluster.node-name");
  if (name == merged.end() || name->second.empty()) {
    return fail(errc::invalid_argument,
                "--name (cluster.node-name) is not set; a node needs a name that no other node of its cluster has");
  }
  return merged;
}

std::string receptionist_help(std::string_view program) {
  receptionist_parser parser{program};
  return help_text(parser.app, program, /*column_width=*/24, receptionist_footer);
}

}  // namespace muster::config
