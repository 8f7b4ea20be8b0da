#include "apps/commands/token/token_command_line.hpp"

#include <algorithm>
#include <cctype>
#include <string_view>

#include "apps/common/verb_parser.hpp"

namespace muster::config {

result<token_command> parse_token(std::span<const std::string> arguments) {
  verb_parser<token_command> parser{
      "token", "Prints a new bearer token for a replica's file of tokens. Only its hash is stored."};
  make_token out;
  parser.add_positional("NAME", out.name, "The user that the event log names: up to 64 letters, digits and -_.@");
  parser.app()
      .add_option("--right", out.right, "read (default), register or admin.")
      ->type_name("RIGHT")
      ->check(CLI::IsMember({"read", "register", "admin"}).description(""));
  parser.app()
      .add_option("--file", out.file, "Add the hash to this file, which Muster.Registry.Http.Tokens names.")
      ->type_name("FILE");
  auto parsed = parser.parse(arguments, out, R"(
These verbs keep tokens in the grid's database instead, where all replicas and agents know them:
  create NAME   Print a new token, and store its hash.
  list          List the tokens.
  remove NAME   Revoke a token.

EXAMPLES
  muster token create deployer --right admin
  muster token deployer --right admin --file /etc/muster/tokens
)");
  if (!parsed || std::holds_alternative<show_text>(*parsed)) return parsed;
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view{"-_.@"}.find(c) != std::string_view::npos;
  };
  if (!out.name.empty() && out.name.size() <= 64 && std::ranges::all_of(out.name, is_plain)) return token_command{out};
  return fail(errc::invalid_argument, "muster token: a name has 1 to 64 letters, digits and -_.@");
}

}  // namespace muster::config
