#include "apps/commands/run/run_command_line.hpp"

#include <algorithm>
#include <chrono>

#include "apps/common/program_arguments.hpp"
#include "apps/tree/verb_parser.hpp"
#include "muster/base/ascii.hpp"
#include "muster/base/duration_text.hpp"

namespace muster::config {
namespace {

constexpr const char* run_help =
    "The program and its arguments follow `--`. Each copy gets a free port, as {port} in its arguments and as $PORT. "
    "Each {port.NAME} is a further one, also as $PORT_NAME. "
    "No file is copied: the program and the folder must have the same paths on each node.\n"
    "The command waits until all copies pass their check. With other arguments, it replaces one copy after the other, "
    "and goes back at the first failure. Give all options again, or --keep. `muster app rollback` brings an earlier "
    "version back.";

constexpr const char* run_examples = R"({program} web --copies 3 --check /health -- ./web --port '{port}'

# Replace one copy after the other:
{program} web --keep -- ./web-2 --port '{port}'

# Start at the first DNS query:
{program} reports --on-demand -- ./reports --port '{port}'

# Stop all copies and keep the service, or remove it:
{program} web --copies 0
muster remove web)";

std::string check_service_name(const std::string& name) {
  constexpr std::size_t label_bytes_max = 63;
  if (in_lower_case(name) == "consul") return "the service `consul` is built in";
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
                 "How many copies to run, from 0 to 1000. 0 stops the service and keeps it. Without a program, only "
                 "this number changes. Copies that do not serve go first. Default: 1.")
      ->check(CLI::Range(0, 1000).description(""))
      ->each([&out](const std::string&) { out.has_copies = true; });
  verb.add_value("--on", "NODE,...", out.nodes, "Use only these nodes. Default: all that run programs.")
      ->delimiter(',');
  verb.add_flag("--on-demand", out.is_on_demand, "Start a copy only when a caller asks for the service.");
}

void add_program_options(verb_parser& verb, deploy_program& out) {
  verb.add_value("--port", "N", out.port,
                 "The program's fixed port, from 1 to 65535. Each node then takes only one copy. Default: a free port "
                 "from 20000 to 29999.")
      ->check(CLI::Range(1, 65535).description(""));
  verb.add_value("--env", "NAME=VALUE", out.environment,
                 "Set an environment variable. May be repeated. The other variables are the agent's, not those of "
                 "your shell.")
      ->check(check_variable);
  verb.add_value("--env-file", "PATH", out.environment_file,
                 "Give it the variables in this file of each node's machine, which is read at each start. --env takes "
                 "precedence.");
  verb.add_value("--dir", "DIR", out.directory, "The program's working folder. Default: the current one.");
  verb.add_value("--as", "USER", out.user,
                 "Run it as this user of the node's machine. `root` needs IceGrid.Node.AllowRunningServersAsRoot=1 at "
                 "the agent. Default: `nobody` if root runs the agent without --dev, else the agent's user.");
  verb.add_value("--tag", "TAG", out.tags, "Give the service a tag. May be repeated.");
}

void add_health_options(verb_parser& verb, deploy_program& out) {
  verb.add_value("--check", "CHECK", out.check,
                 "An HTTP path such as /health, `tcp`, `none`, or a value of Muster.Check. Default: `tcp`, but a "
                 "program without {port} is checked only once it has listened.");
  verb.add_flag("--restart-failing", out.restarts_failing, "Replace a copy that fails its check three times in a row.");
  verb.add_value("--grace", "TIME", out.grace,
                 "How long a copy may take to pass its check, from 100ms to 1h. Default: 30s.")
      ->check(check_grace);
}

void add_update_options(verb_parser& verb, deploy_program& out) {
  verb.add_flag("--keep", out.keeps,
                "Change only the options that you give, and keep all others, also --dir and the update strategy. --env "
                "and --tag add to the deployed ones. A program replaces the deployed one with all its arguments.");
  verb.add_flag("--start-first", out.starts_first,
                "In an update, start the new copies before the old ones stop. It excludes --port.");
  verb.add_flag(
          "--stop-first", out.stops_first,
          "In an update, restart one copy after the other. That is the default, unless --keep keeps --start-first.")
      ->excludes("--start-first");
  verb.add_value("--delay", "TIME", out.delay,
                 "How long a copy is out of DNS before an update stops it, up to 24h. Default: 1s.")
      ->check(check_delay);
  add_stable_option(verb, out.stable_time);
  add_down_option(verb, out.allows_down_nodes);
  verb.add_value("--stop-signal", "SIGNAL", out.stop_signal,
                 "The signal that asks a copy to end: TERM, INT, QUIT, HUP, USR1, USR2, WINCH or KILL. Default: TERM.");
  verb.add_value("--stop-timeout", "TIME", out.stop_timeout,
                 "How long a copy may take to end before it is killed, from 1s to 1h. Default: 60s.")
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
                   "underscores. The copies are the servers NAME-1, NAME-2 and so on.")
      ->check(check_service_name);
  add_placement_options(verb, out);
  add_program_options(verb, out);
  add_health_options(verb, out);
  add_update_options(verb, out);
  verb.add_flag("--dry-run", out.is_dry_run,
                "Show what would change, with the values of variables, and change nothing.");
  verb.add_flag("--print", out.prints, "Print the application's descriptor, and change nothing.")
      ->excludes("--dry-run");
  add_json_option(verb, out.writes_json);
  add_connection_options(verb, out.properties);
  verb.accept_properties(out.properties);
}

result<run_command> parse_run(std::span<const std::string> arguments) {
  const auto separator = std::ranges::find(arguments, "--");
  const std::span own{arguments.begin(), separator};
  const bool needs_no_program = separator == arguments.end() && std::ranges::any_of(own, [](const auto& word) {
                                  return word.starts_with("--copies") || word == "--keep";
                                });
  const bool has_program = arguments.end() - separator >= 2 && !separator[1].empty();
  if (std::ranges::none_of(own, asks_for_help) && !has_program && !needs_no_program) {
    return fail(errc::invalid_argument, "the program must follow `--`, as in: muster run web -- ./web");
  }
  auto parsed = parse_verb("muster run", declare_run, own);
  if (auto* out = parsed && has_program ? std::get_if<deploy_program>(&*parsed) : nullptr) {
    out->command.assign(separator + 1, arguments.end());
  }
  return parsed;
}

}  // namespace muster::config
