#include "apps/commands/app/app_command_line.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include <fmt/ranges.h>

#include "apps/common/program_arguments.hpp"

namespace muster::config {
namespace {

struct app_verb_row {
  app_verb verb;
  std::string_view name;
  std::string_view operand;  ///< "FILE", "NAME" or empty
  std::string_view summary;
  std::string_view example;
};

constexpr auto app_verbs = std::to_array<app_verb_row>({
    {app_verb::validate, "validate", "FILE", "Check each file separately, without a registry.", "*.xml"},
    {app_verb::show, "show", "FILE", "Show a file with templates and variables expanded.", "shop.xml debug port=9000"},
    {app_verb::diff, "diff", "FILE", "Show which servers and values sync would change.",
     "shop.xml --Ice.Config=admin.conf"},
    {app_verb::add, "add", "FILE", "Deploy a new application.",
     "shop.xml --locator 'MusterGrid/Locator:tcp -h localhost -p 4061'"},
    {app_verb::sync, "sync", "FILE", "Add the application, or update it if it exists.",
     "shop.xml billing.xml --Ice.Config=admin.conf"},
    {app_verb::update, "update", "FILE", "Replace a deployed application.",
     "shop.xml --no-restart --Ice.Config=admin.conf"},
    {app_verb::remove, "remove", "NAME", "Remove an application; nodes stop its servers and delete their data.",
     "Shop --dry-run --Ice.Config=admin.conf"},
    {app_verb::list, "list", "", "List the deployed applications.", "--replica Slave1 --Ice.Config=admin.conf"},
    {app_verb::describe, "describe", "NAME", "Show a deployed application with templates and variables expanded.",
     "Shop --json --Ice.Config=admin.conf"},
    {app_verb::resume, "resume", "NAME", "Go on with an interrupted rollout.", "Shop --Ice.Config=admin.conf"},
    {app_verb::undo, "undo", "NAME", "Take an unfinished rollout back.", "Shop --Ice.Config=admin.conf"},
});

constexpr std::string_view app_exit_status = R"(
EXIT STATUS
  0 success; 1 refused or failed (standard error says why); 2 wrong usage.
)";

std::string app_overview() {
  std::string text =
      "Deploys and inspects applications in IceGrid's XML format.\nUsage: muster app VERB [ARGUMENTS]\n\n";
  for (const app_verb_row& row : app_verbs) {
    const auto usage = fmt::format("{} {}{}", row.name, row.operand, row.operand.empty() ? "" : "...");
    text += fmt::format("  {:<19}{}\n", usage, row.summary);
  }
  return fmt::format("{}\nmuster app VERB --help explains a verb, with an example.\n{}", text, app_exit_status);
}

std::string app_verb_footer(const app_verb_row& row) {
  return fmt::format(
      "The command also accepts Ice's properties: --Ice.Config=FILE, --IceSSL.CAs=FILE, ...\n\n"
      "EXAMPLE\n  muster app {} {}\n{}",
      row.name, row.example, app_exit_status);
}

void add_verb_options(CLI::App& parser, const app_verb_row& row, app_command_line& line) {
  if (row.operand == "NAME") parser.add_option("NAME", line.names, "Names of applications.")->type_name("")->required();
  if (row.operand == "FILE") {
    parser
        .add_option("FILE", line.files,
                    "An XML file. More words may follow it. NAME=VALUE sets a variable.\n"
                    "A word that ends in .xml or contains a slash is another file.\n"
                    "Any other word selects the <target> elements with that name.")
        ->type_name("")
        ->required();
    parser
        .add_option("--default-templates", line.default_templates,
                    "Take the default templates from FILE, not from the registry.")
        ->type_name("FILE");
  }
  const bool is_update = row.verb == app_verb::sync || row.verb == app_verb::update;
  if (is_update || row.verb == app_verb::add || row.verb == app_verb::remove) {
    parser.add_flag("--dry-run", line.is_dry_run, "Check and show the change, but do not make it.");
  }
  if (is_update || row.verb == app_verb::diff) {
    auto* refusal = parser.add_flag("--no-restart", line.refuses_restarts, "Refuse a change that would stop a server.");
    parser.add_flag("--restart", line.restarts, "Also restart a server that was started with other properties.")
        ->excludes(refusal);
  }
  if (is_update || row.verb == app_verb::add) {
    parser.add_flag("--wait", line.waits, "Wait until the affected servers are active and pass their checks.");
  }
  if (is_update) {
    auto* rolling = parser.add_flag("--rolling", line.rolls, "Restart one server at a time, and go back at a failure.");
    rolling->excludes("--no-restart", "--restart");
    parser.add_option("--delay", line.delay, "How long a withdrawn member still runs (default 1s).")
        ->type_name("TIME")
        ->check(check_delay)
        ->needs(rolling);
    parser.add_flag("--force", line.is_forced, "End a running rollout, and change all servers at once.")
        ->excludes(rolling);
  }
  parser.add_flag("--json", line.writes_json, "Write the result as one JSON object.");
}

/// The parser puts all positional arguments into `line.files`. This function moves targets (`debug`) and variables
/// (`port=9000`) from there to `line.targets_and_variables`. The first positional argument is always a file.
result<void> separate_targets_and_variables(app_command_line& line) {
  for (std::string& word : std::exchange(line.files, {})) {
    if (word.starts_with('=')) {
      return fail(errc::invalid_argument, "{}: a variable needs a name, as in port=9000", word);
    }
    const std::size_t delimiter = word.find_first_of("=/");
    const bool is_file =
        delimiter == std::string::npos ? word.ends_with(".xml") || word.ends_with(".XML") : word[delimiter] == '/';
    (line.files.empty() || is_file ? line.files : line.targets_and_variables).push_back(std::move(word));
  }
  return {};
}

result<app_command_line> parse_app_verb(const app_verb_row& row, std::span<const std::string> arguments) {
  app_command_line line{
      .verb = row.verb, .program = fmt::format("muster app {}", row.name), .is_dry_run = row.verb == app_verb::diff};
  CLI::App parser{std::string{row.summary}, line.program};
  parser.set_help_flag("-h,--help", "Show this text.");
  add_verb_options(parser, row, line);
  add_connection_options(parser, line.properties);
  if (std::ranges::any_of(arguments, asks_for_help)) {
    return app_command_line{.help = help_text(parser, line.program, /*column_width=*/30, app_verb_footer(row))};
  }
  const auto properties = parse_arguments(parser, line.program, arguments, "this verb takes only options");
  if (!properties) return fail(properties.error());
  line.properties.insert(line.properties.begin(), properties->begin(), properties->end());
  if (const auto status = separate_targets_and_variables(line); !status) return fail(status.error());
  return line;
}

}  // namespace

result<app_command_line> parse_app_command_line(std::span<const std::string> arguments) {
  if (arguments.empty() || asks_for_help(arguments.front())) return app_command_line{.help = app_overview()};
  std::vector<std::string_view> verb_names;
  for (const app_verb_row& row : app_verbs) {
    if (row.name == arguments.front()) return parse_app_verb(row, arguments.subspan(1));
    verb_names.push_back(row.name);
  }
  return fail(errc::invalid_argument, "{}: no such verb; the first word must be one of {}", arguments.front(),
              fmt::join(verb_names, ", "));
}

}  // namespace muster::config
