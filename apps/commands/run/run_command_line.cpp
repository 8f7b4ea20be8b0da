#include "apps/commands/run/run_command_line.hpp"

#include <algorithm>
#include <chrono>

#include "apps/common/program_arguments.hpp"
#include "apps/tree/verb_parser.hpp"
#include "muster/base/ascii.hpp"
#include "muster/base/duration_text.hpp"

namespace muster::apps {
namespace {

constexpr const char* run_help =
    "The program and its arguments follow `--`. Each copy (a running instance of the program) is assigned a free port, "
    "which replaces {port} in its arguments and is also set as $PORT. Each {port.NAME} assigns an additional port, "
    "also set as $PORT_NAME. Muster does not copy files, so the program and its working directory must exist at the "
    "same paths on every node.\n"
    "The command waits until all copies pass their health check.\n"
    "To update the service, run the command again with different arguments. It replaces the copies one at a time, and "
    "rolls back at the first failure. Repeat all options, or use --keep so that the options you omit keep their "
    "values. An update that would drop a deployed setting is refused, unless you give --replace. To return to an "
    "earlier version, use `muster app rollback`.";

constexpr const char* run_examples = R"({program} web --copies 3 --check /health -- ./web --port '{port}'

# Update the copies one at a time:
{program} web --keep -- ./web-2 --port '{port}'

# Start on demand, at the first DNS query:
{program} reports --on-demand -- ./reports --port '{port}'

# Remove all copies and their data but keep the settings, or remove it all:
{program} web --copies 0
muster remove web)";

std::string check_service_name(const std::string& name) {
  constexpr std::size_t label_bytes_max = 63;
  if (in_lower_case(name) == "consul") return "the service `consul` is built in; choose another name";
  const bool is_valid = !name.empty() && name.size() <= label_bytes_max && is_ascii_alphanumeric(name.front());
  return is_valid && is_word_with("-_", name) ? "" : "expected up to 63 letters, digits, hyphens and underscores";
}

std::string check_variable(const std::string& entry) {
  const auto equals = entry.find('=');
  return equals != 0 && equals != std::string::npos ? "" : "expected NAME=VALUE";
}

std::string check_grace(const std::string& text) {
  const auto grace = check_delay(text).empty() ? parse_duration(text) : std::nullopt;
  const bool is_valid = grace && *grace >= std::chrono::milliseconds{100} && *grace <= std::chrono::hours{1};
  return is_valid ? "" : "expected a time with a unit, from 100ms to 1h";
}

std::string check_stop_timeout(const std::string& text) {
  const auto timeout = check_delay(text).empty() ? parse_duration(text) : std::nullopt;
  const bool is_valid = timeout && *timeout >= std::chrono::seconds{1} && *timeout <= std::chrono::hours{1};
  return is_valid ? "" : "expected a time with a unit, from 1s to 1h";
}

void add_placement_options(verb_parser& verb, deploy_program& out) {
  verb.add_value("--copies", "N", out.copies,
                 "The number of copies to run, from 0 to 1000. With 0, the service stops but stays deployed. If you "
                 "omit the program, only the number of copies changes. Scaling down first removes the copies that are "
                 "not serving. Default: 1.")
      ->check(CLI::Range(0, 1000).description(""))
      ->each([&out](const std::string&) { out.has_copies = true; });
  verb.add_value("--on", "NODE,...", out.nodes,
                 "Place copies only on these nodes. Default: all nodes that run programs.")
      ->delimiter(',');
  verb.add_flag("--on-demand", out.is_on_demand, "Start a copy only when a client looks up the service.");
}

void add_program_options(verb_parser& verb, deploy_program& out) {
  verb.add_value("--port", "N", out.port,
                 "Use this fixed port, from 1 to 65535. Each node can then run only one copy. Default: a free port "
                 "from 20000 to 29999.")
      ->check(CLI::Range(1, 65535).description(""));
  verb.add_value("--env", "NAME=VALUE", out.environment,
                 "Set an environment variable. May be repeated. The program inherits its other variables from the "
                 "agent, not from your shell.")
      ->check(check_variable);
  verb.add_value("--env-file", "PATH", out.environment_file,
                 "Read variables from this environment file on the node's machine each time a copy starts. --env takes "
                 "precedence.");
  verb.add_value("--dir", "DIR", out.directory, "The program's working directory. Default: the current directory.");
  verb.add_value(
      "--as", "USER", out.user,
      "Run the program as this user on the node's machine. `root` requires IceGrid.Node.AllowRunningServersAsRoot=1 on "
      "the agent. Default: a user id of its own if the agent runs as root without --dev, otherwise the agent's user.");
  verb.add_value("--tag", "TAG", out.tags, "Add a tag to the service. May be repeated.");
}

void add_health_options(verb_parser& verb, deploy_program& out) {
  verb.add_value(
      "--check", "CHECK", out.check,
      "The health check: `tcp`, `none`, an HTTP path such as /health, or a value of Muster.Check. Default: `tcp`, but "
      "a program that does not use {port} is checked only after it has first listened on its port.");
  verb.add_flag("--restart-failing", out.restarts_failing,
                "Replace a copy that fails its health check three times in a row.");
  verb.add_value("--grace", "TIME", out.grace,
                 "How long a copy may take to pass its health check after it starts, from 100ms to 1h. Default: 30s.")
      ->check(check_grace);
}

void add_update_options(verb_parser& verb, deploy_program& out) {
  verb.add_flag("--keep", out.keeps,
                "Change only the options that you specify. All others keep their deployed values, including --dir and "
                "the update strategy. --env and --tag add to the deployed variables and tags. If you specify a "
                "program, it replaces the deployed program and all its arguments.");
  verb.add_flag("--replace", out.replaces,
                "Replace all deployed settings, so that the options you omit return to their defaults.")
      ->excludes("--keep");
  verb.add_flag("--start-first", out.starts_first,
                "During an update, start the new copies before stopping the old ones. Cannot be combined with --port.");
  verb.add_flag("--stop-first", out.stops_first,
                "During an update, restart the copies one at a time. This is the default, unless --keep inherits "
                "--start-first from the deployed service.")
      ->excludes("--start-first");
  verb.add_value("--delay", "TIME", out.delay,
                 "How long an update waits between removing a copy from DNS and stopping it, up to 24h. Default: 1s.")
      ->check(check_delay);
  add_stable_option(verb, out.stable_time);
  add_down_option(verb, out.allows_down_nodes);
  verb.add_value(
      "--stop-signal", "SIGNAL", out.stop_signal,
      "The signal that is sent to stop a copy: TERM, INT, QUIT, HUP, USR1, USR2, WINCH or KILL. Default: TERM.");
  verb.add_value("--stop-timeout", "TIME", out.stop_timeout,
                 "How long a copy may take to exit before it is killed, from 1s to 1h. Default: 60s.")
      ->check(check_stop_timeout);
}

}  // namespace

void declare_run(verb_parser& verb, run_command& parsed) {
  verb.description("Run copies of any program as a service, or update them.");
  verb.manual = {
      .description = run_help,
      .usage = {"NAME [OPTIONS] -- PROGRAM [ARGUMENT...]", "NAME --keep [OPTIONS]", "NAME --copies N [OPTIONS]"},
      .examples = run_examples};
  auto& out = verb.values_for<deploy_program>(parsed);
  verb.add_operand("NAME", out.name,
                   "The name of the service, and of its application: up to 63 letters, digits, hyphens and "
                   "underscores. The copies run as servers named NAME-1, NAME-2 and so on.")
      ->check(check_service_name);
  add_placement_options(verb, out);
  add_program_options(verb, out);
  add_health_options(verb, out);
  add_update_options(verb, out);
  verb.add_flag("--dry-run", out.is_dry_run,
                "Show what would change, including the values of environment variables, without changing anything.");
  verb.add_flag("--print", out.prints, "Print the application's XML descriptor, without deploying it.")
      ->excludes("--dry-run");
  add_json_option(verb, out.writes_json);
  add_connection_options(verb, out.properties);
  verb.accept_properties(out.properties);
}

result<run_command> parse_run(std::span<const std::string> arguments) {
  const auto separator = std::ranges::find(arguments, "--");
  const std::span own{arguments.begin(), separator};
  const bool needs_no_program =
      separator == arguments.end() &&
      std::ranges::any_of(own, [](const auto& word) { return word.starts_with("--copies") || word == "--keep"; }) &&
      !std::ranges::contains(own, "--replace");
  const bool has_program = arguments.end() - separator >= 2 && !separator[1].empty();
  auto parsed = parse_verb("muster run", declare_run, own);
  if (std::ranges::none_of(own, asks_for_help) && !has_program && !needs_no_program) {
    constexpr auto rule = "the program must follow `--`, as in: muster run web -- ./web";
    return parsed ? fail(errc::invalid_argument, rule)
                  : fail(errc::invalid_argument, "{} (and {})", parsed.error().message, rule);
  }
  if (auto* out = parsed && has_program ? std::get_if<deploy_program>(&*parsed) : nullptr) {
    out->command.assign(separator + 1, arguments.end());
  }
  return parsed;
}

}  // namespace muster::apps
