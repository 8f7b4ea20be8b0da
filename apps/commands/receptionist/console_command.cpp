#include "apps/commands/receptionist/console_command.hpp"

#include <array>
#include <cstddef>
#include <vector>

#include "muster/base/trim.hpp"
#include "muster/base/utf8.hpp"
#include "muster/config/hocon_string.hpp"
#include "muster/config/text_cursor.hpp"

namespace muster::apps {
namespace {

using words = std::vector<std::string>;

struct command_syntax {
  std::string_view name;
  std::string_view usage;
  std::string_view description;
  std::size_t arguments_min;  ///< the minimum number of words after the command's name
  std::size_t arguments_max;
  result<console_command> (*make)(words& arguments);
};

result<console_command> make_register(words& arguments) {
  const bool outlives_actor = arguments.size() == 3;
  if (outlives_actor && arguments[2] != "--keep") {
    return fail(errc::invalid_argument, "register: '{}' is not a known option; only --keep may follow the name",
                arguments[2]);
  }
  return console_command{register_actor{std::move(arguments[0]), std::move(arguments[1]), outlives_actor}};
}

template <typename Command>
result<console_command> make_from_two_arguments(words& arguments) {
  return console_command{Command{std::move(arguments[0]), std::move(arguments[1])}};
}
template <typename Command>
result<console_command> make_from_one_argument(words& arguments) {
  return console_command{Command{std::move(arguments[0])}};
}
template <typename Command>
result<console_command> make_from_key_and_subscriber(words& arguments) {
  Command out{std::move(arguments[0]), std::nullopt};
  if (arguments.size() == 2) out.name = std::move(arguments[1]);
  return console_command{std::move(out)};
}
result<console_command> make_show_keys(words& arguments) {
  return console_command{show_keys{arguments.empty() ? std::string{} : std::move(arguments[0])}};
}
template <typename Command>
result<console_command> make_without_arguments(words&) {
  return console_command{Command{}};
}

constexpr auto command_syntaxes = std::to_array<command_syntax>({
    {"register", "register KEY NAME [--keep]",
     "register the actor NAME under KEY, creating it if necessary; --keep: stay registered after it stops", 2, 3,
     &make_register},
    {"deregister", "deregister KEY NAME", "remove the registration; the actor continues to run", 2, 2,
     &make_from_two_arguments<deregister_actor>},
    {"stop", "stop NAME", "stop the actor", 1, 1, &make_from_one_argument<stop_actor>},
    {"find", "find KEY", "show the registered actors once", 1, 1, &make_from_one_argument<find_key>},
    {"subscribe", "subscribe KEY [NAME]",
     "show the registered actors now and after each change; with NAME, that actor subscribes", 1, 2,
     &make_from_key_and_subscriber<subscribe_key>},
    {"unsubscribe", "unsubscribe KEY [NAME]", "end the subscription", 1, 2,
     &make_from_key_and_subscriber<unsubscribe_key>},
    {"send", "send KEY TEXT", "send TEXT to all reachable actors under KEY that accept the message type muster.echo", 2,
     2, &make_from_two_arguments<send_text>},
    {"watch", "watch KEY", "report when any of the currently registered actors stops", 1, 1,
     &make_from_one_argument<watch_key>},
    {"keys", "keys [PREFIX]", "show the keys with registered actors", 0, 1, &make_show_keys},
    {"members", "members", "show the members of the cluster", 0, 0, &make_without_arguments<show_members>},
    {"stats", "stats", "show counters", 0, 0, &make_without_arguments<show_stats>},
    {"leave", "leave", "leave the cluster, but continue to answer commands", 0, 0,
     &make_without_arguments<leave_cluster>},
    {"quit", "quit", "leave the cluster and exit", 0, 0, &make_without_arguments<quit_console>},
    {"help", "help", "show this list", 0, 0, &make_without_arguments<show_commands>},
});

constexpr std::string_view blank_bytes = " \t\r";

bool is_blank(char byte) noexcept { return blank_bytes.contains(byte); }

void skip_blanks(config::text_cursor& cursor) {
  while (is_blank(cursor.peek())) cursor.skip();
}

result<std::string> read_word(config::text_cursor& cursor) {
  std::string out;
  if (cursor.peek() == '"') {
    if (auto parsed = config::read_hocon_string(cursor, out); !parsed) {
      return fail(errc::invalid_argument, "column {}: {}", parsed.error().position.column, parsed.error().message);
    }
    if (!cursor.at_end() && !is_blank(cursor.peek())) {
      return fail(errc::invalid_argument, "column {}: a space must follow the word in quotes",
                  cursor.position().column);
    }
    return out;
  }
  for (; !cursor.at_end() && !is_blank(cursor.peek()); cursor.skip()) {
    if (cursor.peek() == '"') {
      return fail(errc::invalid_argument,
                  "column {}: a quote within a word; put the whole word in quotes, and write \\\" "
                  "for a quote in it",
                  cursor.position().column);
    }
    out.push_back(cursor.peek());
  }
  return out;
}

/// Reads the TEXT of the command `send KEY TEXT`: the rest of the line, without enclosing quotes.
result<std::string> read_text(config::text_cursor& cursor) {
  if (cursor.peek() == '"') {
    auto word = read_word(cursor);
    skip_blanks(cursor);
    if (word && !cursor.at_end()) {
      return fail(errc::invalid_argument, "column {}: nothing may follow the text in quotes", cursor.position().column);
    }
    return word;
  }
  const std::string_view rest = trim_back(cursor.rest(), blank_bytes);
  cursor.skip(cursor.rest().size());
  return std::string{rest};
}

std::string command_names_text() {
  std::string out;
  for (const auto& syntax : command_syntaxes) {
    if (!out.empty()) out += &syntax == &command_syntaxes.back() ? " and " : ", ";
    out += syntax.name;
  }
  return out;
}

}  // namespace

result<std::optional<console_command>> parse_console_command(std::string_view line) {
  if (const std::size_t valid_bytes = utf8_prefix_length(line); valid_bytes < line.size()) {
    return fail(errc::invalid_argument, "byte {} of the line is not valid UTF-8", valid_bytes + 1);
  }
  if (const std::size_t zero_offset = line.find('\0'); zero_offset != std::string_view::npos) {
    return fail(errc::invalid_argument, "byte {} of the line is zero; any other character is allowed", zero_offset + 1);
  }
  config::text_cursor cursor{line};
  skip_blanks(cursor);
  if (cursor.at_end() || cursor.peek() == '#') return std::nullopt;
  auto name = read_word(cursor);
  if (!name) return fail(std::move(name).error());
  const command_syntax* syntax = nullptr;
  for (const auto& candidate : command_syntaxes) {
    if (candidate.name == *name) syntax = &candidate;
  }
  if (syntax == nullptr) {
    return fail(errc::invalid_argument, "'{}' is not a command; the commands are {}", *name, command_names_text());
  }
  words arguments;
  for (skip_blanks(cursor); !cursor.at_end(); skip_blanks(cursor)) {
    const bool is_text = syntax->name == "send" && arguments.size() == 1;
    auto word = is_text ? read_text(cursor) : read_word(cursor);
    if (!word) return fail(std::move(word).error());
    arguments.push_back(*std::move(word));
  }
  if (arguments.size() < syntax->arguments_min || arguments.size() > syntax->arguments_max) {
    return fail(errc::invalid_argument, "{}: too {} arguments; usage: {}", syntax->name,
                arguments.size() < syntax->arguments_min ? "few" : "many", syntax->usage);
  }
  auto command = syntax->make(arguments);
  if (!command) return fail(std::move(command).error());
  return std::optional{*std::move(command)};
}

std::string_view console_commands_text() noexcept {
  static const std::string text = [] {
    std::string out;
    for (const auto& syntax : command_syntaxes) out += fmt::format("{:<28}{}\n", syntax.usage, syntax.description);
    return out;
  }();
  return text;
}

}  // namespace muster::apps
