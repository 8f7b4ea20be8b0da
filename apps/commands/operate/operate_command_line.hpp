#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::config {

class verb_parser;

/// The parsed command line of a command for operators, such as `muster status`, `servers` or `backup`.
struct operate_command_line {
  using pairs = std::vector<std::pair<std::string, std::string>>;

  std::string help{};  ///< if not empty, only this text is printed
  std::string noun{};
  std::string verb{};     ///< the subcommand, such as `list`; empty for `muster status`
  std::string program{};  ///< the full command, for use in messages
  std::string name{};     ///< the operand: a node, a replica, a service, an instance or a directory
  pairs selection{};      ///< the query parameters that select the items, such as `app` or `node`
  pairs parameters{};     ///< the query parameters of the request that carries out the verb
  pairs properties{};
  bool writes_json{};
  bool writes_names{};  ///< --quiet: print only names
  bool follows{};       ///< --follow or --watch: keep running, and print updates
  bool shows_times{};
};

[[nodiscard]] bool is_operate_command(std::string_view noun);
/// Whether the words are `token create`, `list` or `remove`, and not `token NAME`.
[[nodiscard]] bool is_token_verb(std::span<const std::string> arguments);

/// Parses an operator's command. `arguments` begin with the noun, such as `servers`. Wrong usage fails with
/// `invalid_argument` and a one-sentence message.
[[nodiscard]] result<operate_command_line> parse_operate_command_line(std::span<const std::string> arguments);

/// Declares the verbs of the command `noun`, such as `servers`. Parsing a verb fills `line`.
void declare_operate(verb_parser& noun, operate_command_line& line);

}  // namespace muster::config
