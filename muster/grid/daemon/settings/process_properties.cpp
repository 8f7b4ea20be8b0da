#include "muster/grid/daemon/settings/process_properties.hpp"

#include <algorithm>
#include <array>
#include <limits>

namespace muster::grid::daemon {

std::span<const property_spec> process_properties() {
  using enum value_kind;
  using enum support;
  constexpr std::int64_t int_max = std::numeric_limits<std::int32_t>::max();
  constexpr std::string_view other_platforms = "This property is for other platforms.";
  // Columns: name, kind, default, min, max, support, description, what Muster does instead.
  static constexpr auto process_rows = std::to_array<property_spec>({
      {"Ice.LogFile", path, "", 0, 0, supported, "The log file. Its directory must exist.", ""},
      {"Ice.LogFile.SizeMax", value_kind::bytes, "0", -int_max, std::int64_t{1} << 40U, supported,
       "When the log file name.log reaches this size, it is archived as name-YYYYMMDD-HHMMSS.log. With 0 or less it is "
       "never archived. See also Muster.Log.ArchivesMax.",
       ""},
      {"Ice.UseSyslog", boolean, "0", 0, int_max, supported, "Log to syslog, and not to Ice.LogFile.", ""},
      {"Ice.SyslogFacility", text, "LOG_USER", 0, 0, supported, "The syslog facility, named as in syslog(3).", ""},
      {"Ice.UseSystemdJournal", boolean, "0", 0, int_max, supported, "Log only to the systemd journal.", ""},
      {"Ice.ProgramName", text, "muster", 0, 0, supported, "The program's name in syslog and in the journal.", ""},
      {"Ice.StdOut", path, "", 0, 0, supported, "File to which standard output is appended.", ""},
      {"Ice.StdErr", path, "", 0, 0, supported,
       "File to which standard error is appended. By default the log goes to standard error.", ""},
      {"Ice.ChangeUser", text, "", 0, 0, passed_to_ice,
       "A process started as root switches to this account. It does so after it has opened the log and the pid file, "
       "and before it opens any data.",
       ""},
      {"Ice.Nohup", boolean, "1", 0, int_max, supported,
       "With 1, SIGHUP makes an agent reload its directory of service definitions, and other daemons ignore it. With "
       "0, it shuts the process down as SIGTERM does.",
       ""},
      {"Ice.PrintProcessId", boolean, "0", 0, int_max, passed_to_ice, "", ""},
      {"Ice.PrintAdapterReady", boolean, "0", 0, int_max, passed_to_ice, "", ""},
      {"Ice.PrintStackTraces", boolean, "0", 0, int_max, passed_to_ice, "", ""},
      {"Ice.ServerIdleTime", text, "", 0, 0, ignored, "Shut down an idle server.",
       "A daemon runs until it is stopped."},
      {"Ice.Warn.UnusedProperties", text, "", 0, 0, ignored, "List unused properties at the end.",
       "Muster always warns about unused properties at the start."},
      {"Ice.LogStdErr.Convert", text, "", 0, 0, ignored, "Use the console's code page.", other_platforms},
      {"Ice.EventLog.Source", text, "", 0, 0, ignored, "Name in the event log of Windows.", other_platforms},
      {"Ice.UseOSLog", text, "", 0, 0, ignored, "Use the log of macOS.", other_platforms},
      {"Ice.ConsoleListener", text, "", 0, 0, ignored, "Log to the console of .NET.", other_platforms},
  });
  return process_rows;
}

std::optional<int> parse_syslog_facility(std::string_view name) {
  constexpr auto facilities =
      std::to_array<std::string_view>({"LOG_KERN", "LOG_USER", "LOG_MAIL", "LOG_DAEMON", "LOG_AUTH", "LOG_SYSLOG",
                                       "LOG_LPR", "LOG_NEWS", "LOG_UUCP", "LOG_CRON", "LOG_AUTHPRIV", "LOG_FTP"});
  if (const auto* found = std::ranges::find(facilities, name); found != facilities.end()) {
    return static_cast<int>(found - facilities.begin());
  }
  constexpr int local0_number = 16;
  for (int local = 0; local < 8; ++local) {
    if (name == fmt::format("LOG_LOCAL{}", local)) return local0_number + local;
  }
  return std::nullopt;
}

result<void> check_process_properties(const config::property_map& properties, const start_options& start,
                                      std::vector<std::string>& warnings) {
  const auto log = read_log_settings(properties);
  if (!log) return fail(log.error());
  if (const auto name = config::value_of(properties, "Ice.SyslogFacility");
      !name.empty() && !parse_syslog_facility(name)) {
    return fail(errc::invalid_argument,
                "Ice.SyslogFacility={}: expected a facility of syslog(3), such as LOG_DAEMON or LOG_LOCAL0", name);
  }
  const auto warn_if_no_effect = [&](std::string_view name, bool has_effect, std::string_view reason) {
    const std::string value = config::value_of(properties, name);
    if (!has_effect && !value.empty() && value != "0") {
      warnings.push_back(fmt::format("{} has no effect, because {}", name, reason));
    }
  };
  warn_if_no_effect("Ice.LogFile", log->target == log_target::file, "the log goes to syslog or the journal");
  warn_if_no_effect("Ice.LogFile.SizeMax", log->target == log_target::file, "the log does not go to Ice.LogFile");
  warn_if_no_effect("Muster.Log.ArchivesMax", log->file_bytes_max != 0, "Ice.LogFile.SizeMax is not set");
  warn_if_no_effect("Ice.UseSyslog", log->target == log_target::syslog, "the log goes to the journal");
  warn_if_no_effect("Ice.SyslogFacility", log->target == log_target::syslog, "the log does not go to syslog");
  for (const property_spec& spec : process_properties()) {
    const std::string file = config::value_of(properties, spec.name);
    if (spec.kind != value_kind::path || !start.changes_directory || file.empty() || file.starts_with('/')) continue;
    warnings.push_back(
        fmt::format("{0}={1} is relative and a daemon's working directory is /, so the file is /{1}", spec.name, file));
  }
  return {};
}

}  // namespace muster::grid::daemon
