#include "apps/daemons/agent_command_line.hpp"

#include <utility>

#include "apps/daemons/daemon_parser.hpp"

namespace muster::config {
namespace {

constexpr const char* agent_description =
    "Runs this machine's agent. Programs register with it and find each other through it, over Consul's HTTP interface "
    "and DNS. With --server it also runs a replica of the registry.";

constexpr const char* server_options_heading = "To recover a --server";

constexpr const char* agent_footer = R"(
PORTS
  At --client: 8500 for HTTP and the console, and 8600 for DNS.
  At --bind, with --server: 4061 for Ice clients, 4062 for Ice servers, 4063 for replicas and agents.

PROPERTIES
  The options only produce properties. Add or replace any with --Name=Value, or in a file named
  with --Ice.Config=FILE. `muster registry --list-properties` and `muster node --list-properties`
  describe them.

EXAMPLES
  To try it:
    {program} --dev

  A grid on several machines, with certificates from `muster tls`:
    {program} --server --bind 10.0.0.1 --tls /etc/muster/tls     # founds the grid
    {program} --server --join 10.0.0.1 --tls /etc/muster/tls     # a second replica
    {program} --join 10.0.0.1,10.0.0.2 --tls /etc/muster/tls     # every other machine

EXIT STATUS
  0 stopped on request; 1 an option or a property is invalid, or the start failed.
  One line on standard error says why.
)";

void add_agent_options(CLI::App& app, agent_options& to) {
  const auto add_text = [&](const char* name, const char* value, auto& target, const char* description) {
    return app.add_option(name, target, description)->type_name(value)->allow_extra_args(false);
  };
  app.add_flag("--dev", to.is_dev, "Run a whole grid on loopback, and keep nothing. Implies --run-programs.");
  app.add_flag("--server", to.is_server, "Also run a replica. Without --join, it founds a grid if it has none.");
  add_text("--join", "HOST,...", to.join, "The --bind addresses of servers. One that runs is enough.")->delimiter(',');
  add_text("--etcd", "URL,...", to.etcd, "With --server: etcd decides which server is the master.")->delimiter(',');
  add_text("--name", "NAME", to.name, "This machine's name in the grid. Default: its certificate's, or its host name.");
  add_text("--bind", "ADDRESS", to.bind,
           "The address at which other machines reach this one. Default: the one that leads to --join, or 127.0.0.1.");
  add_text("--client", "ADDRESS", to.client, "Where HTTP and DNS listen. Default: 127.0.0.1.");
  add_text("--data", "DIR", to.data,
           "Where the agent keeps its data. Default: ~/.local/state/muster-agent, or /var/lib/muster-agent for root.");
  add_text("--tls", "DIR", to.tls, "This machine's folder from `muster tls certificate`.");
  app.add_flag("--insecure", to.is_insecure, "Trust everybody on the network, instead of --tls.");
  app.add_flag("--require-token", to.requires_token, "HTTP callers on this machine need a token too.");
  app.add_flag("--run-programs", to.runs_programs, "Run the programs that applications deploy on this machine.");
  add_text("--services", "DIR", to.services, "A folder of JSON or HCL files that define services and checks.");
  app.add_flag("--script-checks", to.runs_scripts, "Let those files define checks that run a script.");
  add_text("--meta", "KEY=VALUE", to.meta, "Metadata of this machine. May be repeated.");
  app.add_flag("--print-config", to.prints_config, "Show the properties, and start nothing.");
}

result<void> check_combination(const agent_command_line& line) {
  const auto& given = line.options;
  const auto refuse = [](std::string_view sentence) { return fail(errc::invalid_argument, "{}", sentence); };
  if (given.is_dev && !(given.join.empty() && given.etcd.empty() && given.data.empty() && given.tls.empty())) {
    return refuse("--dev runs alone and keeps nothing, so it takes no --join, --etcd, --data or --tls; use --server");
  }
  if (!given.is_dev && !given.is_server && given.join.empty()) {
    return refuse("give --dev to try it, --server to found a grid, or --join with the address of a server");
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

result<agent_command_line> parse_agent_command_line(std::string_view program, std::span<const std::string> arguments) {
  agent_options options;
  daemon_parser parser{program, agent_description, server_options_heading};
  add_agent_options(parser.app(), options);
  auto common = parser.parse(arguments);
  if (!common) return fail(common.error());
  agent_command_line line{*std::move(common), std::move(options)};
  if (line.requested != agent_command_line::action::run) return line;
  return check_combination(line).map([&] { return std::move(line); });
}

std::string agent_help(std::string_view program) {
  agent_options unused;
  daemon_parser parser{program, agent_description, server_options_heading};
  add_agent_options(parser.app(), unused);
  return parser.help(agent_footer);
}

}  // namespace muster::config
