#include "apps/commands/app/app_command_line.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "apps/common/program_arguments.hpp"
#include "apps/tree/verb_parser.hpp"

namespace muster::apps {
namespace {

struct app_verb_row {
  app_verb verb;
  std::string_view name;
  /// The verb's positional argument: "FILE", "APP" (several applications), "NAME" (one application), or empty for none.
  std::string_view operand;
  std::string_view summary;
  std::string_view example;
  std::string_view description{};
};

constexpr auto app_verbs = std::to_array<app_verb_row>({
    {app_verb::validate, "validate", "FILE", "Validate each descriptor file separately, without a registry.", "*.xml"},
    {app_verb::show, "show", "FILE", "Show a descriptor file with its templates and variables expanded.",
     "shop.xml debug port=9000"},
    {app_verb::diff, "diff", "FILE", "Show which servers and values `sync` would change.", "shop.xml",
     "This command is the same as `muster app sync --dry-run`. It exits with 0 even if there are differences."},
    {app_verb::add, "add", "FILE", "Deploy a new application.",
     "shop.xml --locator 'MusterGrid/Locator:tcp -h host -p 4061'"},
    {app_verb::sync, "sync", "FILE", "Add the application, or update it if it exists.",
     "shop.xml billing.xml --rolling",
     "If any file is invalid or conflicts with another application, nothing is deployed. Otherwise the files are "
     "deployed one at a time. Changed servers restart, and so do servers that run with outdated properties. If several "
     "members of a replica group or service must restart, the change is a rolling update."},
    {app_verb::update, "update", "FILE", "Replace a deployed application.",
     "shop.xml --no-restart --Ice.Config=admin.conf"},
    {app_verb::remove, "remove", "APP", "Remove applications, and delete their servers' data.", "web --dry-run",
     "The nodes stop the servers first. A program deployed with `muster run` is also an application."},
    {app_verb::list, "list", "", "List the deployed applications.", "--replica Slave1",
     "The list also shows the progress of rollouts, and any errors in the descriptors."},
    {app_verb::describe, "describe", "APP", "Show a deployed application with its templates and variables expanded.",
     "Shop --json", "The output includes the application's revision, who created it, and who last updated it."},
    {app_verb::resume, "resume", "APP", "Resume an interrupted rollout.", "Shop"},
    {app_verb::undo, "undo", "APP", "Roll back an unfinished rollout.", "Shop",
     "This command also cancels a rolling restart of the application's servers, and rolls back an update that a new "
     "master has completed."},
    {app_verb::history, "history", "NAME", "List the last ten versions of an application.", "web"},
    {app_verb::rollback, "rollback", "NAME", "Roll back to an earlier version with a rolling update.",
     "web 3 --dry-run",
     "The rollback is recorded as a new version. The copies of a program deployed with `muster run` stay on their "
     "current nodes."},
    {app_verb::rollouts, "rollouts", "NAME",
     "List recent updates, rollbacks and restarts, with the cause of any failure.", "web"},
});

void add_file_options(verb_parser& verb, app_command_line& line) {
  verb.add_operand("FILE", line.files,
                   "An XML descriptor file, optionally followed by variables, more files and targets. NAME=VALUE sets "
                   "a variable. An argument that ends in `.xml` or contains a slash is another file. Any other "
                   "argument selects the <target> elements with that name. Variables and targets apply to all files.");
  verb.add_value(
      "--default-templates", "FILE", line.default_templates,
      "The templates that import-default-templates=\"true\" imports. Default: the registry's default templates.");
}

void add_rollback_options(verb_parser& verb, app_command_line& line) {
  verb.add_operand("VERSION", line.version,
                   "A version number from `muster app history`. Default: the previous version.")
      ->required(false);
  verb.add_flag("--dry-run", line.is_dry_run, "Show what would change, without changing anything.");
  verb.add_flag("--force", line.is_forced, "Roll back even if this removes or moves a server, which loses its data.");
  verb.add_flag("--start-first", line.starts_first,
                "Start the copies of the earlier version before stopping the current copies. Default: the "
                "application's update strategy.");
  verb.add_flag("--stop-first", line.stops_first,
                "Replace the copies one at a time, stopping each before its replacement starts.")
      ->excludes("--start-first");
  verb.add_value("--delay", "TIME", line.delay,
                 "How long a server keeps running after it is withdrawn from discovery, up to 24h. Default: the "
                 "application's update strategy.")
      ->check(check_delay);
  verb.add_value("--stable", "TIME", line.stable_time,
                 "How long each new server must keep passing its health checks, up to 24h. Default: the application's "
                 "update strategy.")
      ->check(check_delay);
  add_down_option(verb, line.allows_down_nodes);
}

void add_change_options(verb_parser& verb, app_verb which, app_command_line& line) {
  const bool is_update = which == app_verb::sync || which == app_verb::update;
  if (is_update || which == app_verb::add || which == app_verb::remove) {
    verb.add_flag("--dry-run", line.is_dry_run, "Validate and show the change, without applying it.");
  }
  if (is_update || which == app_verb::diff) {
    auto* refusal = verb.add_flag("--no-restart", line.refuses_restarts,
                                  "Give running servers their changed properties without restarting them. Reject the "
                                  "change if it needs a restart, or removes a server that may be running.");
    verb.add_flag("--restart", line.restarts,
                  "Restart the affected servers all at once, even if they belong to the same replica group or service.")
        ->excludes(refusal);
    verb.add_flag("--allow-data-loss", line.allows_data_loss,
                  "Allow the change to remove or rename servers and IceBox services, or to move servers to other "
                  "nodes. They lose their data.");
  }
  if (is_update || which == app_verb::add) {
    verb.add_flag("--wait", line.waits, "Wait until the affected servers are active and pass their health checks.");
    add_stable_option(verb, line.stable_time);
  }
  if (is_update || which == app_verb::add || which == app_verb::resume || which == app_verb::undo) {
    add_down_option(verb, line.allows_down_nodes);
  }
  if (!is_update) return;
  auto* rolling = verb.add_flag("--rolling", line.rolls,
                                "Restart one server at a time, and roll back if a server fails. Cannot be combined "
                                "with --restart, --no-restart or --force.");
  rolling->excludes("--no-restart", "--restart");
  verb.add_value("--delay", "TIME", line.delay,
                 "With --rolling: how long a server keeps running after it is withdrawn from discovery, up to 24h. "
                 "Default: the application's update strategy, which also replaces an omitted --stable.")
      ->check(check_delay)
      ->needs(rolling);
  verb.add_flag("--force", line.is_forced, "Cancel any rollout in progress, and update all servers at once.")
      ->excludes(rolling);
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

void declare_app_verb(verb_parser& verb, const app_verb_row& row, app_command_line& line) {
  verb.manual = {.description = std::string{row.description}, .examples = fmt::format("{{program}} {}", row.example)};
  if (row.operand == "APP") verb.add_operand("APP", line.names, "The names of applications.");
  if (row.operand == "NAME") verb.add_operand("APP", line.name, "The name of an application.");
  if (row.verb == app_verb::rollback) add_rollback_options(verb, line);
  if (row.operand == "FILE") add_file_options(verb, line);
  add_change_options(verb, row.verb, line);
  add_json_option(verb, line.writes_json,
                  "Write one JSON object, with the arrays `applications`, `warnings` and `errors`.");
  add_connection_options(verb, line.properties);
  verb.accept_properties(line.properties);
  verb.on_parsed([&]() -> result<void> {
    line.verb = row.verb;
    line.program = verb.full_name();
    if (row.verb == app_verb::diff) line.is_dry_run = true;
    const bool needs_wait = row.operand == "FILE" && (line.allows_down_nodes || !line.stable_time.empty());
    if (needs_wait && !line.waits && !line.rolls) {
      return fail(errc::invalid_argument, "--stable and --allow-down need --wait or --rolling");
    }
    return separate_targets_and_variables(line);
  });
}

}  // namespace

void declare_app(verb_parser& app, app_command_line& line) {
  app.alias("apps")->alias("application")->alias("applications");
  app.description("Validate, deploy, compare and show applications.");
  app.manual.description =
      "An application is defined by a descriptor, a file in IceGrid's XML format. These commands also work with "
      "IceGrid's own registry.";
  for (const auto& row : app_verbs) {
    declare_app_verb(app.add_verb(std::string{row.name}, std::string{row.summary}), row, line);
  }
}

void declare_remove(verb_parser& verb, app_command_line& line) {
  declare_app_verb(verb, *std::ranges::find(app_verbs, app_verb::remove, &app_verb_row::verb), line);
  verb.description("Stop and remove a deployed program or application.");
  verb.manual.description =
      "This command is short for `muster app remove`, so it removes any application, including a program deployed with "
      "`muster run`. The nodes stop the application's servers and delete their data.";
}

result<app_command_line> parse_app_command_line(std::span<const std::string> arguments) {
  return parse_verb("muster app", declare_app, arguments);
}

}  // namespace muster::apps
