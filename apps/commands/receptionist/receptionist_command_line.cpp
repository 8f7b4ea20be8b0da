#include "apps/commands/receptionist/receptionist_command_line.hpp"

#include "apps/common/program_arguments.hpp"
#include "apps/tree/verb_parser.hpp"

namespace muster::apps {
namespace {

constexpr std::string_view log_level_property = "Muster.Log.Level";

constexpr const char* receptionist_examples = R"(# A cluster of two nodes on this machine, in two terminals:
{program} --name A --listen "tcp -h 127.0.0.1 -p 4070"
{program} --name B --seed "tcp -h 127.0.0.1 -p 4070"
# Then type into A:
register printer laser
# and into B:
subscribe printer
send printer "hello, printers"

# The same for a script, with one JSON object on each line:
{program} --name B --seed "tcp -h 127.0.0.1 -p 4070" --json)";

page_section console_commands_section() {
  return {"Commands",
          "Enter one command per line. Put arguments that contain spaces in double quotes.",
          {{"register KEY NAME [--keep]",
            "Register the actor NAME under KEY, and create it if necessary. With --keep the registration remains after "
            "the actor has stopped."},
           {"deregister KEY NAME", "Remove the registration. The actor continues to run."},
           {"stop NAME", "Stop the actor."},
           {"find KEY", "Show the registered actors once."},
           {"subscribe KEY [NAME]",
            "Show the registered actors now and after each change. With NAME, the actor NAME is the subscriber."},
           {"unsubscribe KEY [NAME]", "End the subscription."},
           {"send KEY TEXT", "Send TEXT to all reachable actors under KEY that accept the message type `muster.echo`."},
           {"watch KEY", "Report when any of the currently registered actors stops."},
           {"keys [PREFIX]", "Show the keys with registered actors."},
           {"members", "Show the members of the cluster."},
           {"stats", "Show counters."},
           {"leave", "Leave the cluster, but continue to answer commands."},
           {"quit", "Leave the cluster and exit. The end of the input, SIGTERM, SIGINT and SIGHUP do the same."},
           {"help", "Show this list."}}};
}

verb_parser& add_query(verb_parser& command, receptionist_command_line& line,
                       receptionist_command_line::action requested, const std::string& name, std::string summary,
                       std::string example) {
  verb_parser& verb = command.add_verb(name, std::move(summary));
  verb.manual = {
      .description =
          "The command connects as a guest: it does not join the cluster or listen on a port. Pass the cluster's name "
          "and TLS settings as properties, such as --cluster.name=shop.",
      .examples = std::move(example),
      .exit_status =
          "0 the answer is complete, even if it is empty; 1 otherwise. One line on standard error says why."};
  verb.add_value("--seed", "ENDPOINT", line.seeds,
                 "A member of the cluster, as HOST:PORT, or service:NAME. May be repeated.");
  verb.add_value("--config", "FILE", line.file, "A configuration file, such as that of a member.");
  verb.add_value("--timeout", "TIME", line.timeout,
                 "Retry for this long, up to 24h. Default: 5s, or until all seeds have refused the connection.")
      ->check(check_delay);
  add_json_option(verb, line.writes_json, "Write one JSON object.");
  verb.accept_properties(line.properties);
  verb.on_parsed([&line, requested] {
    line.requested = requested;
    return result<void>{};
  });
  return verb;
}

void declare_queries(verb_parser& verb, receptionist_command_line& line) {
  using action = receptionist_command_line::action;
  add_query(verb, line, action::find, "find", "Print the actors registered under a key, and exit.",
            "{program} printers --seed 10.0.0.1:4070")
      .add_operand("KEY", line.key, "The key.");
  add_query(verb, line, action::keys, "keys", "Print the keys that have registered actors, and exit.",
            "{program} --seed 10.0.0.1:4070")
      .add_operand("PREFIX", line.key, "Print only the keys that begin with this prefix.")
      ->required(false);
  add_query(verb, line, action::members, "members", "Print the members of a cluster, and exit.",
            "{program} --seed 10.0.0.1:4070");
  verb.on_parsed([] { return result<void>{}; });  // the command runs without a verb too
}

}  // namespace

void declare_receptionist(verb_parser& verb, receptionist_command_line& line) {
  verb.description("Run a cluster node that registers and finds actors.");
  verb.manual = {
      .description =
          "The node's receptionist lists actors by key. You can use the node interactively or from a script. It reads "
          "commands from standard input, writes events and replies to standard output, and logs to standard error.",
      .usage = {"--name NAME [OPTIONS] [--Name=Value...]", "find KEY | keys [PREFIX] | members  --seed HOST:PORT"},
      .sections = {console_commands_section(),
                   {"Properties",
                    "Set any cluster, Ice or IceSSL property with --Name=Value, such as --cluster.removal-timeout=10s, "
                    "or in a configuration file. Specify the file with --config, or with --Ice.Config=FILE if it is in "
                    "Ice's format. The command line overrides both files. Muster.Log.Level is `warning` by default."}},
      .examples = receptionist_examples,
      .exit_status =
          "0 stopped on request; 1 an option or the configuration is invalid, the start failed, the node was forced to "
          "leave the cluster, a script sent a query before any seed had answered, or standard output was closed. One "
          "line on standard error says why."};
  verb.add_value("--name", "NAME", line.name,
                 "This node's name, unique in the cluster. This option sets cluster.node-name, and is required unless "
                 "a seed is service:NAME or the node has a certificate.");
  verb.add_value("--listen", "ENDPOINTS", line.listen,
                 "The Ice endpoints at which other nodes connect to this one, such as `tcp -h 127.0.0.1 -p 4070` or "
                 "`ssl -p 4070`. This option sets cluster.listen. Default: a free port on the loopback address.");
  verb.add_value(
      "--seed", "ENDPOINT", line.seeds,
      "The endpoint of a node in the cluster to join, or service:NAME for the nodes that the agent lists under NAME. "
      "May be repeated. This option sets cluster.seeds. Without a seed, this node starts a new cluster.");
  verb.add_value("--config", "FILE", line.file, "A configuration file, in a subset of HOCON or in JSON.");
  verb.add_flag("--stay", line.stays,
                "Keep running after the end of standard input. Required if you deploy this command with `muster run`.");
  add_json_option(verb, line.writes_json, "Write one JSON object per line, for scripts.");
  add_help_and_version_flags(verb);
  declare_queries(verb, line);
}

result<receptionist_command_line> parse_receptionist_command_line(std::string_view program,
                                                                  std::span<const std::string> arguments) {
  receptionist_command_line line;
  verb_parser verb{std::string{program}};
  declare_receptionist(verb, line);
  if (verb_parser* const query = arguments.empty() ? nullptr : verb.find_verb(arguments.front())) {
    auto help = query->read(arguments.subspan(1));
    if (!help) return fail(std::move(help).error());
    line.help = *std::move(help);
    return line;
  }
  auto properties = parse_arguments(verb, program, arguments,
                                    "not expected here; a verb comes first, commands come on standard input, and a "
                                    "property is given as --Name=Value in one argument");
  if (!properties) return fail(std::move(properties).error());

  line.properties = *std::move(properties);
  using action = receptionist_command_line::action;
  if (verb.count("--version") != 0) line.requested = action::show_version;
  if (verb.count("--help") != 0) line.requested = action::show_help;
  return line;
}

result<config::property_map> merge_receptionist_properties(config::property_map from_files,
                                                           const receptionist_command_line& line) {
  config::property_map merged = std::move(from_files);
  for (const auto& [name, value] : line.properties) merged.insert_or_assign(name, value);
  if (!line.name.empty()) merged.insert_or_assign("cluster.node-name", line.name);
  if (!line.listen.empty()) merged.insert_or_assign("cluster.listen", line.listen);
  if (!line.seeds.empty()) {
    std::string seed_list;
    for (const auto& seed : line.seeds) {
      if (seed.empty() || seed.contains(',')) {
        return fail(errc::invalid_argument,
                    "--seed '{}': give one endpoint, without a comma; repeat --seed for each further endpoint", seed);
      }
      seed_list += (seed_list.empty() ? "" : ", ") + seed;
    }
    merged.insert_or_assign("cluster.seeds", std::move(seed_list));
  }
  // Reject an unknown property name, which is probably a typo. Names that begin with "cluster." or "Ice" are checked
  // later, by the code that reads them.
  for (const auto& [name, value] : merged) {
    if (!name.starts_with("cluster.") && !name.starts_with("Ice") && name != log_level_property && !value.empty()) {
      return fail(errc::invalid_argument,
                  "{} is '{}'; only properties below cluster, Ice and IceSSL, and {} are allowed", name, value,
                  log_level_property);
    }
  }
  // By default, log only warnings and errors, and for a query only errors. On a terminal, routine log lines would
  // clutter the program's output.
  merged.try_emplace(std::string{log_level_property}, line.is_query() ? "error" : "warning");
  if (line.is_query()) return merged;
  // The node generates its own name if several processes may share this command line: the copies of a service, or
  // processes with one certificate.
  const bool generates_name = config::value_of(merged, "cluster.seeds").starts_with("service:") ||
                              !config::value_of(merged, "IceSSL.CertFile").empty();
  if (config::value_of(merged, "cluster.node-name").empty() && !generates_name) {
    return fail(errc::invalid_argument,
                "--name (cluster.node-name) is not set; a node needs a name that no other node of its cluster has");
  }
  return merged;
}

std::string receptionist_help(std::string_view program) { return help_of(program, declare_receptionist); }

}  // namespace muster::apps
