#include "apps/commands/run/run_command_line.hpp"

#include <algorithm>
#include <chrono>

#include "apps/common/verb_parser.hpp"
#include "muster/base/ascii.hpp"
#include "muster/base/duration_text.hpp"

namespace muster::config {
namespace {

constexpr const char* run_examples = R"(
The program and its arguments follow `--`. Each copy gets a free port, as {port} in its arguments and as $PORT.
No file is copied: the program and the folder must have the same paths on each node.

EXAMPLES
  muster run web --copies 3 --check /health -- ./web --port '{port}'
  muster run web --copies 3 --check /health -- ./web-2 --port '{port}'     replaces one copy after the other
  muster run reports --on-demand -- ./reports --port '{port}'              starts at the first DNS query
  muster run web --copies 0                                                stops all copies, and keeps the service
  muster app remove web
)";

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
  return is_valid ? "" : "expected a time from 100ms to 1h";
}

std::string check_stop_timeout(const std::string& text) {
  const auto timeout = check_delay(text).empty() ? parse_duration(text) : std::nullopt;
  const bool is_valid = timeout && *timeout >= std::chrono::seconds{1} && *timeout <= std::chrono::hours{1};
  return is_valid ? "" : "expected a time from 1s to 1h";
}

void add_run_options(CLI::App& app, deploy_program& out) {
  app.add_option("NAME", out.name, "The name of the service, and of its application.")
      ->type_name("")
      ->required()
      ->check(check_service_name);
  app.add_option("--copies", out.copies,
                 "How many copies to run, up to 1,000 (default 1). 0 stops the service and keeps it. Without a "
                 "program, only this number changes.")
      ->type_name("N")
      ->check(CLI::Range(0, 1000).description(""));
  app.add_option("--port", out.port, "The program's fixed port. Each machine then takes only one copy.")
      ->type_name("N")
      ->check(CLI::Range(1, 65535).description(""));
  app.add_option(
         "--check", out.check,
         "An HTTP path such as /health, tcp, none, or a value of Muster.Check. The default is tcp, but a program "
         "without {port} is checked only once it has listened.")
      ->type_name("CHECK");
  app.add_flag("--restart-failing", out.restarts_failing, "Replace a copy that fails its check.");
  app.add_option("--grace", out.grace, "How long a copy may take to pass its check (default 30s).")
      ->type_name("TIME")
      ->check(check_grace);
  app.add_option("--delay", out.delay, "How long a copy is out of DNS before an update stops it (default 1s).")
      ->type_name("TIME")
      ->check(check_delay);
  app.add_flag("--start-first", out.starts_first, "In an update, start the new copies before the old ones stop.");
  app.add_option("--stop-signal", out.stop_signal,
                 "The signal that asks a copy to end: TERM (default), INT, QUIT, HUP, USR1, USR2, WINCH or KILL.")
      ->type_name("SIGNAL");
  app.add_option("--stop-timeout", out.stop_timeout,
                 "How long a copy may take to end before it is killed, from 1s to 1h (default 60s).")
      ->type_name("TIME")
      ->check(check_stop_timeout);
  app.add_option("--env", out.environment, "Set an environment variable; may be repeated.")
      ->type_name("NAME=VALUE")
      ->check(check_variable)
      ->allow_extra_args(false);
  app.add_option("--dir", out.directory, "The program's working folder (default: this one).")->type_name("DIR");
  app.add_option("--as", out.user, "Run it as this user of the node's machine.")->type_name("USER");
  app.add_option("--tag", out.tags, "Give the service a tag; may be repeated.")
      ->type_name("TAG")
      ->allow_extra_args(false);
  app.add_option("--on", out.nodes, "Use only these nodes (default: all that run programs).")
      ->type_name("NODE,...")
      ->delimiter(',')
      ->allow_extra_args(false);
  app.add_flag("--on-demand", out.is_on_demand, "Start a copy only when somebody asks for the service.");
  app.add_flag("--print", out.prints, "Print the application's descriptor, and change nothing.");
  add_connection_options(app, out.properties);
}

}  // namespace

result<run_command> parse_run(std::span<const std::string> arguments) {
  verb_parser<run_command> parser{"run", "Runs copies of any program as a service, or updates them."};
  deploy_program out;
  add_run_options(parser.app(), out);
  const auto separator = std::ranges::find(arguments, "--");
  const std::span own{arguments.begin(), separator};
  const bool only_scales = separator == arguments.end() &&
                           std::ranges::any_of(own, [](const auto& word) { return word.starts_with("--copies"); });
  const bool has_program = arguments.end() - separator >= 2 && !separator[1].empty();
  if (std::ranges::none_of(own, asks_for_help) && !has_program && !only_scales) {
    return fail(errc::invalid_argument, "muster run: the program must follow `--`, as in: muster run web -- ./web");
  }
  if (separator != arguments.end()) out.command.assign(separator + 1, arguments.end());
  auto [properties, options] = split_properties(own);
  out.properties = std::move(properties);
  return parser.parse(options, out, run_examples);
}

}  // namespace muster::config
