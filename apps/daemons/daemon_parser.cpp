#include "apps/daemons/daemon_parser.hpp"

#include "apps/common/program_arguments.hpp"

namespace muster::config {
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

daemon_parser::daemon_parser(std::string_view program, const std::string& summary, const std::string& registry_heading)
    : app_{summary, std::string{program}} {
  app_.set_help_flag();  // removes CLI11's own --help
  app_.add_flag("-h,--help", shows_help_, "Show this text.");
  app_.add_flag("-v,--version", shows_version_, "Show the version.");
  app_.add_flag("--list-properties", lists_properties_, "Show the table of all known properties.");
  app_.add_flag("--nowarn", no_security_warnings_,
                "Do not warn about settings that allow access without authentication.");
  app_.add_flag("--readonly", line_.start.read_only,
                "Start the master so that it refuses changes, for example to inspect the data of a promoted replica. "
                "Slaves do not synchronize with it until it is restarted without this option.")
      ->group(registry_heading);
  app_.add_option("--initdb-from-replica", line_.start.initialise_from_replica,
                  "Replace the database with a copy from the replica NAME (master or slave), and then start. The "
                  "replica is found through Ice.Default.Locator.")
      ->type_name("NAME")
      ->group(registry_heading);
  app_.add_flag("--force", line_.start.force,
                "Start this master even if another replica is master in a higher term or has more acknowledged "
                "changes. Changes that only the other replicas have are lost.")
      ->group(registry_heading);
  app_.add_flag(
      "--daemon", line_.daemon.is_enabled,
      "Run as a daemon. The command exits with status 0 when the daemon is ready, or with 1 if the start fails.");
  app_.add_option("--pidfile", line_.daemon.pid_file, "With --daemon: write the process id into FILE.")
      ->type_name("FILE");
  app_.add_flag("--noclose", line_.daemon.keeps_file_descriptors, "With --daemon: leave file descriptors open.");
  app_.add_flag("--nochdir", line_.daemon.keeps_directory,
                "With --daemon: stay in the current directory. By default the daemon changes to /, so relative paths "
                "start there.");
}

result<registry_command_line> daemon_parser::parse(std::span<const std::string> arguments) {
  if (auto status = check_values_follow(app_, arguments); !status) return fail(status.error());
  auto properties = parse_arguments(app_, app_.get_name(), arguments,
                                    "not expected here; a property is given as --Name=Value in one argument");
  if (!properties) return fail(std::move(properties).error());

  line_.properties = *std::move(properties);
  using action = registry_command_line::action;
  line_.requested = shows_help_         ? action::show_help
                    : shows_version_    ? action::show_version
                    : lists_properties_ ? action::list_properties
                                        : action::run;
  if (line_.requested != action::run) return line_;
  if (auto status = check_daemon_options(line_.daemon); !status) return fail(status.error());
  line_.start.warns_of_security = !no_security_warnings_;
  line_.start.changes_directory = line_.daemon.is_enabled && !line_.daemon.keeps_directory;
  line_.start.closes_file_descriptors = line_.daemon.is_enabled && !line_.daemon.keeps_file_descriptors;
  return line_;
}

std::string daemon_parser::help(std::string footer) {
  return help_text(app_, app_.get_name(), /*column_width=*/36, std::move(footer));
}

}  // namespace muster::config
