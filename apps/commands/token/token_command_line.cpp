#include "apps/commands/token/token_command_line.hpp"

#include "apps/commands/operate/operate_command_line.hpp"
#include "apps/common/program_arguments.hpp"
#include "apps/tree/suggestion.hpp"
#include "apps/tree/verb_parser.hpp"
#include "muster/base/ascii.hpp"

namespace muster::apps {

void declare_token(verb_parser& verb, token_command& parsed) {
  declare_operate(verb, verb.keep<operate_command_line>());
  verb.manual = {
      .description =
          "The verbs manage tokens in the grid's database. All replicas and agents accept these tokens.\n"
          "With a NAME instead of a verb, the command does not contact a grid. It prints a new token for use with a "
          "replica's token file, which is set by Muster.Registry.Http.Tokens. That file stores only the token's hash.",
      .examples = R"({program} create deployer --right admin
{program} deployer --right admin --file /etc/muster/tokens)"};
  auto& out = verb.keep<make_token>();
  verb.add_operand(
      "NAME", out.name,
      "The token's name, which appears as the user in the event log: up to 64 letters, digits and `-_.@`.");
  verb.add_value("--right", "RIGHT", out.right,
                 "The token's access level: `read`, `register` or `admin`. Default: `read`.")
      ->check(CLI::IsMember({"read", "register", "admin"}).description(""));
  verb.add_value("--file", "FILE", out.file,
                 "Append the token's hash to this token file. Default: print the line to add on standard error.");
  add_json_option(verb, out.writes_json);
  verb.on_parsed([&]() -> result<void> {
    constexpr std::size_t name_bytes_max = 64;
    if (out.name.empty() || out.name.size() > name_bytes_max || !is_word_with("-_.@", out.name)) {
      return fail(errc::invalid_argument,
                  "a token's name must have 1 to 64 letters, digits and characters from `-_.@`");
    }
    if (const auto meant = verb.verbs_like(out.name); !meant.empty()) out.suggestion = did_you_mean(meant);
    parsed = out;
    return {};
  });
}

result<token_command> parse_token(std::span<const std::string> arguments) {
  return parse_verb("muster token", declare_token, arguments);
}

}  // namespace muster::apps
