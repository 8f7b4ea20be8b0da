#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "muster/base/result.hpp"

namespace muster::apps {

// `muster receptionist` is a console that reads one command per line. In the commands below, `key` is a key under which
// actors register, and `name` is the name of an actor.

struct register_actor {
  std::string key;
  std::string name;
  bool outlives_actor{false};  ///< the registration stays when the actor stops
};
struct deregister_actor {
  std::string key;
  std::string name;
};
struct stop_actor {
  std::string name;
};
struct find_key {
  std::string key;
};
struct subscribe_key {
  std::string key;
  std::optional<std::string> name;  ///< the actor that subscribes; if unset, the console itself subscribes
};
struct unsubscribe_key {
  std::string key;
  std::optional<std::string> name;
};
struct send_text {
  std::string key;
  std::string text;
};
/// Reports when any of the actors that are now registered under `key` stops.
struct watch_key {
  std::string key;
};
struct show_keys {
  std::string prefix;
};
struct show_members {};
struct show_stats {};
struct leave_cluster {};
struct quit_console {};
struct show_commands {};

using console_command =
    std::variant<register_actor, deregister_actor, stop_actor, find_key, subscribe_key, unsubscribe_key, send_text,
                 watch_key, show_keys, show_members, show_stats, leave_cluster, quit_console, show_commands>;

/// Parses one line. Blanks separate words; a word in double quotes may hold blanks and JSON escapes. In the command
/// `send KEY TEXT`, TEXT is the rest of the line. Returns nullopt for an empty line or a # comment. For a malformed
/// line, fails with `invalid_argument` and a message that names the mistake.
[[nodiscard]] result<std::optional<console_command>> parse_console_command(std::string_view line);

/// The help text, with one line for each command.
[[nodiscard]] std::string_view console_commands_text() noexcept;

}  // namespace muster::apps
