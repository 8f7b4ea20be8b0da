#include "apps/commands/events/events_command_line.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "apps/common/program_arguments.hpp"
#include "apps/tree/verb_parser.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/config/number_text.hpp"

namespace muster::apps {
namespace {

/// Whether the text is a date, optionally with a time of day to the minute, second or millisecond.
bool is_utc_time(std::string_view text) {
  constexpr std::string_view pattern = "0000-00-00T00:00:00.000";
  if (text.size() != 10 && text.size() != 16 && text.size() != 19 && text.size() != pattern.size()) return false;
  const auto matches = [](char actual, char expected) {
    return expected == '0' ? actual >= '0' && actual <= '9' : actual == expected;
  };
  if (!std::equal(text.begin(), text.end(), pattern.begin(), matches)) return false;
  const auto number_at = [&](std::size_t offset, std::size_t digits = 2) {
    return offset < text.size() ? static_cast<int>(config::parse_integer(text.substr(offset, digits)).value_or(0)) : 0;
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
  if (!config::parse_integer(text)) line.since_age = parse_duration(text);
  if (line.since_age) return {};
  return fail(errc::invalid_argument,
              "--since '{}': expected a duration such as 2h, or a time in UTC such as 2026-01-31 or 2026-01-31T14:30",
              text);
}

}  // namespace

void declare_events(verb_parser& verb, events_command_line& line) {
  verb.alias("event")->description("Show who changed what, and when.");
  verb.manual = {
      .description =
          "Each replica has its own event log. The command merges the logs of all running replicas, and reports any "
          "that it cannot read. With --replica or a database directory, it shows only that replica's log.",
      .examples = R"({program} --since 2h
{program} /var/lib/muster/master/db
{program} --Ice.Config=/etc/muster/master.conf --follow --json
{program} --locator 'MusterGrid/Locator:tcp -h host -p 4061' -r Slave1)"};
  auto& since = verb.keep<std::string>();
  auto& login = verb.keep<verb_parser::property_list>();
  verb.add_operand("DATABASE", line.database,
                   "The directory of the replica's database. Default: IceGrid.Registry.LMDB.Path, if that is set.")
      ->required(false);
  verb.add_flag("-f,--follow", line.follows, "Keep running, and show new events.");
  verb.add_value("--since", "WHEN", since,
                 "Show only the events since WHEN, which is an age such as 2h or 7d, or a time in UTC such as "
                 "2026-01-31 or 2026-01-31T14:30. Default: all events.");
  add_json_option(verb, line.writes_json, "Write one JSON object per line.");
  add_connection_options(verb, login);
  verb.accept_properties(line.properties);
  verb.on_parsed([&]() -> result<void> {
    line.is_remote = !login.empty();
    if (line.is_remote && !line.database.empty()) {
      return fail(errc::invalid_argument,
                  "give either a database directory or connection options such as --agent and --locator, not both");
    }
    line.properties.append_range(login);
    return verb.count("--since") == 0 ? result<void>{} : read_since(since, line);
  });
}

result<events_command_line> parse_events_command_line(std::span<const std::string> arguments) {
  return parse_verb("muster events", declare_events, arguments);
}

}  // namespace muster::apps
