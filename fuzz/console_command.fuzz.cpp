// Fuzzes the commands that `muster receptionist` reads from standard input.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include <fmt/format.h>

#include "apps/commands/receptionist/console_command.hpp"
#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"

namespace fuzz_console_command {
namespace {

using namespace muster::apps;

std::string in_quotes(std::string_view text) {
  std::string out = "\"";
  for (const char character : text) {
    const auto byte = static_cast<unsigned char>(character);
    if (byte < 0x20) {
      out += fmt::format("\\u{:04x}", byte);
    } else {
      if (character == '"' || character == '\\') out += '\\';
      out += character;
    }
  }
  return out + '"';
}

std::string subscription_line(std::string_view command, const subscribe_key& parsed) {
  return fmt::format("{} {}{}", command, in_quotes(parsed.key), parsed.name ? " " + in_quotes(*parsed.name) : "");
}

/// Writes a command as a line, with all its arguments in quotes.
struct writer {
  std::string operator()(const register_actor& parsed) const {
    return fmt::format("register {} {}{}", in_quotes(parsed.key), in_quotes(parsed.name),
                       parsed.outlives_actor ? " --keep" : "");
  }
  std::string operator()(const deregister_actor& parsed) const {
    return fmt::format("deregister {} {}", in_quotes(parsed.key), in_quotes(parsed.name));
  }
  std::string operator()(const stop_actor& parsed) const { return "stop " + in_quotes(parsed.name); }
  std::string operator()(const find_key& parsed) const { return "find " + in_quotes(parsed.key); }
  std::string operator()(const subscribe_key& parsed) const { return subscription_line("subscribe", parsed); }
  std::string operator()(const unsubscribe_key& parsed) const {
    return subscription_line("unsubscribe", {parsed.key, parsed.name});
  }
  std::string operator()(const send_text& parsed) const {
    return fmt::format("send {} {}", in_quotes(parsed.key), in_quotes(parsed.text));
  }
  std::string operator()(const watch_key& parsed) const { return "watch " + in_quotes(parsed.key); }
  std::string operator()(const show_keys& parsed) const { return "keys " + in_quotes(parsed.prefix); }
  std::string operator()(const show_members&) const { return "members"; }
  std::string operator()(const show_stats&) const { return "stats"; }
  std::string operator()(const leave_cluster&) const { return "leave"; }
  std::string operator()(const quit_console&) const { return "quit"; }
  std::string operator()(const show_commands&) const { return "help"; }
};

void run(const std::uint8_t* data, std::size_t size) {
  const auto command = parse_console_command({reinterpret_cast<const char*>(data), size});
  if (!command) {
    MUSTER_INVARIANT(!command.error().message.empty(), "a refusal has an error message");
    return;
  }
  if (!*command) return;  // an empty line or a comment
  const std::string line = std::visit(writer{}, **command);
  const auto round_trip = parse_console_command(line);
  MUSTER_INVARIANT(round_trip && *round_trip && std::visit(writer{}, **round_trip) == line,
                   "a round trip gives the same value");
}

const fuzz::target registered{"console_command", run};

}  // namespace
}  // namespace fuzz_console_command
