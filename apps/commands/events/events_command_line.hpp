#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::apps {

class verb_parser;

/// The parsed command line of `muster events`.
struct events_command_line {
  std::string help{};      ///< if not empty, only this text is printed
  std::string database{};  ///< a directory; if empty, IceGrid.Registry.LMDB.Path is used
  bool follows{};          ///< --follow: keep running, and show new events
  bool writes_json{};
  bool is_remote{};  ///< a connection option, such as --agent or --locator, was given
  /// `--since` as a time, in the form `2026-01-31T14:30:00.000` or a prefix of it. The event log writes times in the
  /// same form, so a string comparison tells which time is earlier.
  std::string since_time{};
  std::optional<duration> since_age{};  ///< `--since` as a duration
  std::vector<std::pair<std::string, std::string>> properties{};
};

/// Parses the arguments after `events`. Fails with `invalid_argument` and a message that describes the first invalid
/// argument.
[[nodiscard]] result<events_command_line> parse_events_command_line(std::span<const std::string> arguments);

/// Declares `muster events`. Parsing the arguments with `verb` then fills `line`.
void declare_events(verb_parser& verb, events_command_line& line);

}  // namespace muster::apps
