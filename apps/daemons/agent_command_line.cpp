#include "apps/daemons/agent_command_line.hpp"

#include <utility>

#include "apps/daemons/daemon_parser.hpp"

namespace muster::config {
namespace {

constexpr const char* agent_description =
    "Programs register with the agent and find each other through it, over Consul's HTTP interface and DNS. With "
    "--server it also runs a replica of the registry. Beyond loopback it needs --tls or --insecure.\n"
    "SIGINT and SIGTERM stop it. SIGUSR2 replaces it with the installed program, and its programs keep running. The "
    "unit `muster-agent` takes its options from OPTIONS= in /etc/default/muster-agent.";

constexpr const char* agent_examples = R"(# To try it:
{program} --dev

# On three servers, with certificates from `muster tls`. Afterwards, run
# `muster bootstrap` once on one of them:
{program} --server --join 10.0.0.1,10.0.0.2,10.0.0.3 --tls /etc/muster/tls

# On every other machine:
{program} --join 10.0.0.1,10.0.0.2,10.0.0.3 --tls /etc/muster/tls)";

void add_agent_options(verb_parser& verb, agent_options& to) {
  verb.add_flag("--dev", to.is_dev, "Run a whole grid on loopback, and keep nothing. Implies --run-programs.");
  verb.add_flag("--server", to.is_server,
                "Also run a replica. An empty one waits for a master or for `muster bootstrap`, but without --join it "
                "creates a grid of its own. Later it starts in the role that it had last.");
  verb.add_value("--join", "HOST,...", to.join,
                 "The --bind addresses of all server agents, each with `:PORT` if that is not 4061. To join, one that "
                 "runs is enough: the "
                 "agent learns the others from it, and remembers them.")
      ->delimiter(',');
  verb.add_value("--etcd", "URL,...", to.etcd,
                 "With --server: etcd decides which replica is the master, so another takes over by itself.")
      ->delimiter(',');
  verb.add_value("--name", "NAME", to.name,
                 "This machine's name as a node, and as a replica. Default: its certificate's, or its host name.");
  verb.add_value("--bind", "ADDRESS", to.bind,
                 "The address at which other machines reach this one. Default: the one that leads to --join, or "
                 "127.0.0.1.");
  verb.add_value("--client", "ADDRESS", to.client, "Where HTTP and DNS listen. Default: 127.0.0.1.");
  verb.add_value("--data", "DIR", to.data,
                 "Where the agent keeps node/ and output/, and with --server registry/ and `admin-token`. Default: "
                 "~/.local/state/muster-agent, or /var/lib/muster-agent for root.");
  verb.add_value("--tls", "DIR", to.tls, "This machine's folder from `muster tls certificate`.");
  verb.add_flag("--insecure", to.is_insecure,
                "Trust everybody on the network, instead of --tls. Beyond loopback, deployments are then refused.");
  verb.add_flag("--require-token", to.requires_token,
                "HTTP callers on this machine need a token too, and --insecure admits none without. DNS stays open.");
  verb.add_flag("--run-programs", to.runs_programs,
                "Run the programs that `muster run` and applications deploy on this machine.");
  verb.add_value("--services", "DIR", to.services,
                 "A folder of JSON or HCL files that define services and checks, each of up to 512 KiB.");
  verb.add_flag("--script-checks", to.runs_scripts, "Let the files of --services define checks that run a script.");
  verb.add_value("--zone", "NAME", to.zone,
                 "The rack or site of this machine. Its callers can ask for the nearest instances.");
  verb.add_value("--meta", "KEY=VALUE", to.meta, "Metadata of this machine, for `?node-meta`. May be repeated.");
  verb.add_flag("--print-config", to.prints_config, "Show the properties, and start nothing.");
}

result<void> check_combination(const agent_command_line& line) {
  const auto& given = line.options;
  const auto refuse = [](std::string_view sentence) { return fail(errc::invalid_argument, "{}", sentence); };
  if (given.is_dev && !(given.join.empty() && given.etcd.empty() && given.data.empty() && given.tls.empty())) {
    return refuse("--dev runs alone and keeps nothing, so it takes no --join, --etcd, --data or --tls; use --server");
  }
  if (!given.is_dev && !given.is_server && given.join.empty()) {
    return refuse("give --dev to try it, --server to create a grid, or --join with the address of a server");
  }
  if (!given.is_server && !given.etcd.empty()) return refuse("--etcd: this option needs --server");
  if (!given.is_server && (line.start.force || line.start.read_only || line.start.initialise_from_replica)) {
    return refuse("--force, --readonly and --initdb-from-replica need --server");
  }
  if (given.is_insecure && !given.tls.empty()) return refuse("--tls and --insecure exclude each other");
  for (const auto& pair : given.meta) {
    const auto equals = pair.find('=');
    if (equals == 0 || equals == pair.npos) return fail(errc::invalid_argument, "--meta {}: expected KEY=VALUE", pair);
  }
  return {};
}

}  // namespace

void declare_agent(verb_parser& verb, agent_command_line& line) {
  verb.description("Run this machine's agent, with or without a replica.");
  verb.manual = {
      .description = agent_description,
      .usage = {"--dev [OPTIONS]", "--server [--join HOST,...] [OPTIONS]", "--join HOST,... [OPTIONS]"},
      .sections = {{"Ports",
                    {},
                    {{"8500", "HTTP and the console, at --client."},
                     {"8600", "DNS, at --client."},
                     {"4060", "The locator for this machine's Ice programs, on loopback."},
                     {"4061", "With --server: Ice clients, at --bind."},
                     {"4062", "With --server: Ice servers, at --bind."},
                     {"4063",
                      "With --server: replicas and agents, at --bind. Give a Glacier2 router on that machine another "
                      "port."}}},
                   {"Properties",
                    "The options only produce properties. Add or replace any with --Name=Value, or in a file named "
                    "with --Ice.Config=FILE. `muster registry --list-properties` and `muster node --list-properties` "
                    "describe them."}},
      .examples = agent_examples,
      .exit_status = daemon_exit_status};
  add_agent_options(verb, line.options);
  add_daemon_options(verb, line, /*registry_heading=*/"To recover a replica");
}

result<agent_command_line> parse_agent_command_line(std::string_view program, std::span<const std::string> arguments) {
  agent_command_line line;
  verb_parser verb{std::string{program}};
  declare_agent(verb, line);
  if (auto status = parse_daemon_arguments(verb, line, arguments); !status) return fail(status.error());
  if (line.requested != agent_command_line::action::run) return line;
  return check_combination(line).map([&] { return line; });
}

std::string agent_help(std::string_view program) { return help_of(program, declare_agent); }

}  // namespace muster::config
