#include <chrono>
#include <cstdio>

#include <boost/json/parse.hpp>

#include "apps/commands/events/events_command_line.hpp"
#include "apps/commands/events/grid_events.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/common/configuration.hpp"
#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/json_output.hpp"
#include "muster/base/log_line.hpp"
#include "muster/grid/front_end/api/texts.hpp"
#include "muster/grid/front_end/audit_log.hpp"
#include "muster/grid/replication/store/event_index.hpp"
#include "muster/os/clock.hpp"

namespace muster::apps {
namespace {

constexpr std::string_view events_program = "muster events";
constexpr std::chrono::milliseconds follow_interval{100};

int fail_events_command(const error& cause, int exit_code) {
  print_error(events_program, cause);
  return exit_code;
}

/// Returns the record's string member `name`, or an empty string if it has none.
std::string_view text_member(const boost::json::value& record, std::string_view name) {
  const auto* member = record.is_object() ? record.get_object().if_contains(name) : nullptr;
  return member != nullptr && member->is_string() ? std::string_view{member->get_string()} : std::string_view{};
}

/// Formats a record like a line of a daemon's log.
std::string to_event_line(const boost::json::value& record) {
  event log_event{severity::info, text_member(record, "event")};
  for (const auto& member : record.get_object()) {
    if (member.key() == "time" || member.key() == "event") continue;
    const auto* text = member.value().if_string();
    log_event.with(member.key(), text != nullptr ? std::string{*text} : serialize_json(member.value()));
  }
  return fmt::format("time={} {}", text_member(record, "time"), to_log_line(log_event));
}

void print_stored_event(const std::string& json_line, const events_command_line& options) {
  boost::json::error_code ignored;
  const auto record = boost::json::parse(json_line, ignored);
  const auto time = text_member(record, "time");
  if (time.empty()) return print_warning(events_program, damaged_event_warning);
  if (time >= options.since_time) {
    fmt::print("{}\n", options.writes_json ? escape_controls_in_json(json_line) : to_event_line(record));
  }
}

int print_remote_events(const events_command_line& options) {
  const operate::api_client registry{options.properties};
  grid_events events{registry, options.since_time, [](std::string_view text) { print_warning(events_program, text); }};
  if (const auto listed = registry.names_replica() ? result<void>{} : events.include_all_replicas(); !listed) {
    return fail_events_command(listed.error(), /*exit_code=*/1);
  }
  while (true) {
    const auto record = events.next();
    if (!record) return fail_events_command(record.error(), /*exit_code=*/1);
    if (*record) {
      print_stored_event(serialize_json(**record), options);
    } else if (!options.follows || !operate::pause_while_read(follow_interval)) {
      return 0;
    }
  }
}

int print_events(const events_command_line& options) {
  grid::replication::event_file_reader files{options.database};
  while (true) {
    const auto json_line = files.next_line();
    if (!json_line) return fail_events_command(json_line.error(), /*exit_code=*/1);
    if (files.take_missed_files() != 0) print_warning(events_program, event_gap_warning);
    if (const auto& text = *json_line) {
      print_stored_event(*text, options);
      if (grid::replication::is_event_before(*text, options.since_time)) files.skip_before(options.since_time);
    } else if (!options.follows || !operate::pause_while_read(follow_interval)) {
      return 0;
    }
  }
}

}  // namespace

int run(const run_events& command) {
  auto options = parse_events_command_line(command.arguments);
  if (!options) return fail_events_command(options.error(), /*exit_code=*/2);
  if (!options->help.empty()) {
    fmt::print("{}", options->help);
    return 0;
  }
  set_json_errors(options->writes_json);
  if (const auto age = options->since_age) {
    options->since_time = grid::front_end::api::to_time_text(os::wall_clock_ms() - *age / std::chrono::milliseconds{1});
  }
  if (options->is_remote) return print_remote_events(*options);
  if (!options->database.empty()) warn_of_unused_except(options->properties, {}, "with a database's directory");
  if (options->database.empty()) {
    const auto properties = load_tool_properties("muster events", options->properties);
    if (!properties) return fail_events_command(properties.error(), /*exit_code=*/1);
    options->database = config::value_of(*properties, "IceGrid.Registry.LMDB.Path");
    const bool has_peer = !config::value_of(*properties, "Ice.Default.Locator").empty() ||
                          !is_configured_for_ice(options->properties, *properties);
    if (options->database.empty() && has_peer) return print_remote_events(*options);
  }
  if (options->database.empty()) {
    return fail_events_command(
        {errc::invalid_argument,
         "no database is specified; give its directory, the replica's --Ice.Config=FILE or --locator"},
        /*exit_code=*/2);
  }
  if (const auto checked = grid::replication::check_event_directory(options->database); !checked) {
    return fail_events_command(checked.error(), /*exit_code=*/1);
  }
  warn_of_unused_except(options->properties, {"Ice.Config", "IceGrid.Registry.LMDB.Path"},
                        "when the events are read from a database directory");
  return print_events(*options);
}

}  // namespace muster::apps
