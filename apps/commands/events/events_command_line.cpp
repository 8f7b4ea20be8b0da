#include "apps/commands/events/events_command_line.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "apps/common/program_arguments.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/config/number_text.hpp"

namespace muster::config {
namespace {

constexpr const char* events_footer = R"(EXAMPLES
  muster events /var/lib/muster/master/db --since 2h
  muster events --Ice.Config=/etc/muster/master.conf --follow --json
  muster events --locator 'MusterGrid/Locator:tcp -h registry -p 4061' --replica Slave1

EXIT STATUS
  0 success; 1 the log could not be read (standard error says why); 2 wrong usage.
)";

/// Whether the text is a date, optionally with a time of day to the minute, second or millisecond.
bool is_utc_time(std::string_view text) {
  constexpr std::string_view pattern = "0000-00-00T00:00:00.000";
  if (text.size() != 10 && text.size() != 16 && text.size() != 19 && text.size() != pattern.size()) return false;
  const auto matches = [](char actual, char expected) {
    return expected == '0' ? actual >= '0' && actual <= '9' : actual == expected;
  };
  if (!std::equal(text.begin(), text.end(), pattern.begin(), matches)) return false;
  const auto number_at = [&](std::size_t offset, std::size_t digits = 2) {
    return offset < text.size() ? static_cast<int>(parse_integer(text.substr(offset, digits)).value_or(0)) : 0;
  };
  const auto date = std::chrono::year{number_at(0, /*digits=*/4)} / number_at(5) / number_at(8);
  return date.ok() && number_at(11) < 24 && number_at(14) < 60 && number_at(17) < 60;
}

result<void> read_since(std::string_view text, events_command_line& line) {
  if (const auto time = text.substr(0, text.size() - (text.ends_with('Z') ? 1 : 0)); is_utc_time(time)) {
    line.since_time = time;
    return {};
  }
  // A plain number is refused. As a duration it would mean milliseconds, but the user probably means the serial number
  // of a change, or a year.
  if (!parse_integer(text)) line.since_age = parse_duration(text);
  if (line.since_age) return {};
  return fail(errc::invalid_argument,
              "--since '{}': expected a duration such as 2h, or a time in UTC such as 2026-01-31 or 2026-01-31T14:30",
              text);
}

}  // namespace

result<events_command_line> parse_events_command_line(std::span<const std::string> arguments) {
  const std::string program = "muster events";
  events_command_line line;
  std::string since;
  CLI::App parser{
      "Shows the event log of one replica: who changed what, and when.\n"
      "It reads the replica's database directory, or without one asks the running replica.",
      program};
  parser.set_help_flag("-h,--help", "Show this text.");
  parser
      .add_option("DATABASE", line.database,
                  "Directory of the replica's database (default: IceGrid.Registry.LMDB.Path).")
      ->type_name("");
  parser.add_flag("-f,--follow", line.follows, "Keep running, and show new events.");
  parser.add_option("--since", since, "Show only events since WHEN: 2h, 7d, 2026-01-31 or 2026-01-31T14:30 (UTC).")
      ->type_name("WHEN");
  parser.add_flag("--json", line.writes_json, "Write one JSON object per line.");
  add_connection_options(parser, line.properties);
  if (std::ranges::any_of(arguments, asks_for_help)) {
    return events_command_line{.help = help_text(parser, program, /*column_width=*/24, events_footer)};
  }
  auto properties = parse_arguments(parser, program, arguments, "this verb takes one directory");
  if (!properties) return fail(properties.error());
  line.is_remote = !line.properties.empty();
  if (line.is_remote && !line.database.empty()) {
    return fail(errc::invalid_argument, "give either a database directory or the options for logging in");
  }
  line.properties.insert(line.properties.begin(), properties->begin(), properties->end());
  if (parser.count("--since") == 0) return line;
  return read_since(since, line).map([&] { return line; });
}

}  // namespace muster::config
