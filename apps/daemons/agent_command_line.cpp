#include "apps/daemons/agent_command_line.hpp"

#include <utility>

#include "apps/daemons/daemon_parser.hpp"

namespace muster::apps {
namespace {

constexpr const char* agent_description =
    "Programs register with the agent and discover each other through it, using Consul's HTTP interface and DNS. With "
    "--server, the agent is a server agent, which also runs a replica of the registry. Listening on a non-loopback "
    "address requires --tls or --insecure.\n"
    "SIGINT and SIGTERM stop the agent. SIGUSR2 restarts it from the installed binary, while its programs keep "
    "running. The systemd unit `muster-agent` reads its options from OPTIONS= in /etc/default/muster-agent.";

constexpr const char* agent_examples = R"(# Try Muster on one machine:
{program} --dev

# On three servers, with certificates from `muster tls`. Afterwards, run
# `muster bootstrap` once on one of them:
{program} --server --join 10.0.0.1,10.0.0.2,10.0.0.3 --tls /etc/muster/tls

# On every other machine:
{program} --join 10.0.0.1,10.0.0.2,10.0.0.3 --tls /etc/muster/tls)";

void add_agent_options(verb_parser& verb, agent_options& to) {
  verb.add_flag(
      "--dev", to.is_dev,
      "Run a complete grid on loopback, for development. No data is kept after it exits. Implies --run-programs.");
  verb.add_flag(
      "--server", to.is_server,
      "Also run a replica. With --join, a replica that has no data waits for a master or for `muster bootstrap`. "
      "Without --join, it bootstraps its own grid. After a restart, the replica resumes its last role.");
  verb.add_value("--join", "HOST,...", to.join,
                 "The --bind or --advertise addresses of all server agents, or a DNS name for them. Append `:PORT` if "
                 "the port is not 4061. One running server agent is enough to join: this agent learns the other "
                 "addresses from it, and remembers them.")
      ->delimiter(',');
  verb.add_value("--etcd", "URL,...", to.etcd,
                 "With --server: enable automatic failover, with etcd as the arbiter that decides which replica is the "
                 "master.")
      ->delimiter(',');
  verb.add_value("--name", "NAME", to.name,
                 "This machine's node name and replica name. Default: the name in its certificate, the name that its "
                 "data directory remembers, or its host name.");
  verb.add_value("--bind", "ADDRESS", to.bind,
                 "This machine's own address, on which it listens for other machines. Default: the local address that "
                 "routes to the --join hosts, or 127.0.0.1.");
  verb.add_value("--advertise", "ADDRESS", to.advertise,
                 "The address at which other machines reach this one, if it is behind NAT or in a container with "
                 "published ports. The ports must be the same inside and outside. Default: the --bind address.");
  verb.add_value("--client", "ADDRESS", to.client,
                 "The address on which the HTTP and DNS servers listen. Default: 127.0.0.1.");
  verb.add_value("--data", "DIR", to.data,
                 "The data directory. It contains node/ and output/, and on a server agent also registry/ and "
                 "`admin-token`. Default: ~/.local/state/muster-agent, or /var/lib/muster-agent for root.");
  verb.add_value("--tls", "DIR", to.tls, "This machine's certificate directory, created by `muster tls certificate`.");
  verb.add_flag("--insecure", to.is_insecure,
                "Run without TLS, and trust everyone on the network. Deployments are then rejected, unless the agent "
                "listens only on loopback.");
  verb.add_flag("--require-token", to.requires_token,
                "Require a token from all HTTP clients, including those on this machine, and even with --insecure. DNS "
                "queries need no token. On a server agent, this applies to every agent of the grid.");
  verb.add_flag("--run-programs", to.runs_programs,
                "Allow `muster run` and applications to deploy programs on this machine.");
  verb.add_value(
      "--services", "DIR", to.services,
      "A directory of JSON or HCL files that define services and health checks. Each file can be up to 512 KiB.");
  verb.add_flag("--script-checks", to.runs_scripts,
                "Allow the files in the --services directory to define checks that run a script.");
  verb.add_value("--zone", "NAME", to.zone,
                 "The rack or site of this machine. Clients on this machine can then ask for the nearest instances.");
  verb.add_value("--meta", "KEY=VALUE", to.meta,
                 "Add metadata to this machine, for filtering with `?node-meta`. May be repeated.");
  verb.add_flag("--print-config", to.prints_config, "Print the resulting properties, without starting the agent.");
}

result<void> check_combination(const agent_command_line& line) {
  const auto& given = line.options;
  const auto refuse = [](std::string_view sentence) { return fail(errc::invalid_argument, "{}", sentence); };
  if (given.is_dev && !(given.join.empty() && given.etcd.empty() && given.data.empty() && given.tls.empty())) {
    return refuse("--dev runs alone and keeps nothing, so it takes no --join, --etcd, --data or --tls; use --server");
  }
  if (given.is_dev && !given.advertise.empty()) {
    return refuse("--dev listens only on loopback, so it takes no --advertise");
  }
  if (!given.is_dev && !given.is_server && given.join.empty()) {
    return refuse("give --dev to try Muster, --server to create a grid, or --join with the address of a server agent");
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
  verb.manual = {.description = agent_description,
                 .usage = {"--dev [OPTIONS]", "--server [--join HOST,...] [OPTIONS]", "--join HOST,... [OPTIONS]"},
                 .sections = {{"Ports",
                               {},
                               {{"8500", "HTTP and the console, on the --client address."},
                                {"8600", "DNS, on the --client address."},
                                {"4060", "The locator for this machine's Ice programs, on loopback."},
                                {"4061", "With --server: Ice clients, on the --bind address."},
                                {"4062", "With --server: Ice servers, on the --bind address."},
                                {"4063",
                                 "With --server: replicas and agents, on the --bind address. A Glacier2 router on the "
                                 "same machine must use a different port."}}},
                              {"Properties",
                               "The options above are shorthand for properties. Set or override any property with "
                               "--Name=Value, or in a file specified with --Ice.Config=FILE. `muster registry "
                               "--list-properties` and `muster node --list-properties` describe the properties."}},
                 .examples = agent_examples,
                 .exit_status = daemon_exit_status};
  add_agent_options(verb, line.options);
  add_daemon_options(verb, line, /*registry_heading=*/"Replica recovery options");
}

result<agent_command_line> parse_agent_command_line(std::string_view program, std::span<const std::string> arguments) {
  agent_command_line line;
  verb_parser verb{std::string{program}};
  declare_agent(verb, line);
  if (auto status = parse_daemon_arguments(verb, line, arguments); !status) return fail(status.error());
  if (line.requested != agent_command_line::action::run) return line;
  return check_combination(line).transform([&] { return line; });
}

std::string agent_help(std::string_view program) { return help_of(program, declare_agent); }

}  // namespace muster::apps
