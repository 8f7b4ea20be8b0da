#include "apps/daemons/daemon_parser.hpp"

#include "apps/common/program_arguments.hpp"

namespace muster::apps {
namespace {

result<void> check_daemon_options(const daemon_request& daemon) {
  if (daemon.is_enabled) return {};
  const char* option = !daemon.pid_file.empty()        ? "--pidfile"
                       : daemon.keeps_file_descriptors ? "--noclose"
                       : daemon.keeps_directory        ? "--nochdir"
                                                       : nullptr;
  if (option == nullptr) return {};
  return fail(errc::invalid_argument, "{}: this option needs --daemon", option);
}

/// Refuses an option whose value is missing. Without this check, CLI11 would use the next option as the value.
result<void> check_values_follow(const CLI::App& app, std::span<const std::string> arguments) {
  for (std::size_t i = 0; i + 1 < arguments.size(); ++i) {
    if (!arguments[i].starts_with("--") || !arguments[i + 1].starts_with("--")) continue;
    std::string name = arguments[i];
    if (name.ends_with('=')) name.pop_back();
    const CLI::Option* option = app.get_option_no_throw(name);
    if (option == nullptr || option->get_items_expected_min() == 0) continue;
    return fail(errc::invalid_argument, "{}: {} is missing before {}", name, option->get_type_name(), arguments[i + 1]);
  }
  return {};
}

}  // namespace

void add_daemon_options(verb_parser& verb, registry_command_line& line, const std::string& registry_heading) {
  verb.add_flag("--list-properties")->description("Show the table of all known properties.");
  verb.add_flag_callback(
      "--nowarn", [&line] { line.start.warns_of_security = false; },
      "Do not warn about settings that allow access without authentication.");
  add_help_and_version_flags(verb);
  verb.add_flag("--readonly", line.start.read_only,
                "Start the master in read-only mode, for example to inspect the data of a promoted replica. Slaves do "
                "not synchronise with it until it is restarted without this option.")
      ->group(registry_heading);
  verb.add_value("--initdb-from-replica", "NAME", line.start.initialise_from_replica,
                 "Replace the database with a copy from the replica NAME (master or slave), and then start. The "
                 "replica is found through Ice.Default.Locator.")
      ->group(registry_heading);
  verb.add_flag("--force", line.start.force,
                "Start this master even if another replica is master in a higher term or has more acknowledged "
                "changes. Changes that only the other replicas have are lost.")
      ->group(registry_heading);
  const std::string background = "Daemon options";
  verb.add_flag("--daemon", line.daemon.is_enabled,
                "Run as a daemon. The command exits with 0 when the daemon is ready, or with 1 if the start fails.")
      ->group(background);
  verb.add_value("--pidfile", "FILE", line.daemon.pid_file, "With --daemon: write the process id to FILE.")
      ->group(background);
  verb.add_flag("--noclose", line.daemon.keeps_file_descriptors, "With --daemon: leave file descriptors open.")
      ->group(background);
  verb.add_flag("--nochdir", line.daemon.keeps_directory,
                "With --daemon: stay in the current directory. By default the daemon changes to /, so relative paths "
                "are resolved from there.")
      ->group(background);
}

result<void> parse_daemon_arguments(verb_parser& verb, registry_command_line& line,
                                    std::span<const std::string> arguments) {
  if (auto status = check_values_follow(verb, arguments); !status) return status;
  auto properties = parse_arguments(verb, verb.full_name(), arguments,
                                    "not expected here; a property is given as --Name=Value in one argument");
  if (!properties) return fail(std::move(properties).error());

  line.properties = *std::move(properties);
  using action = registry_command_line::action;
  if (verb.count("--list-properties") != 0) line.requested = action::list_properties;
  if (verb.count("--version") != 0) line.requested = action::show_version;
  if (verb.count("--help") != 0) line.requested = action::show_help;
  if (line.requested != action::run) return {};
  line.start.changes_directory = line.daemon.is_enabled && !line.daemon.keeps_directory;
  line.start.closes_file_descriptors = line.daemon.is_enabled && !line.daemon.keeps_file_descriptors;
  return check_daemon_options(line.daemon);
}

}  // namespace muster::apps
