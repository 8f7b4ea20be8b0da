#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/daemons/registry_command_line.hpp"
#include "muster/base/result.hpp"

namespace muster::apps {

class verb_parser;

/// `--deploy FILE [TARGET | NAME=VALUE]...`
struct deploy_request {
  std::string file;                  ///< relative to the directory in which the command was started
  std::vector<std::string> targets;  ///< names of the `<target>` elements to select in the file
  std::map<std::string, std::string> variables;
};

/// The parsed command line of `muster node` and of `icegridnode`. A node can also run a replica of the registry, so it
/// takes all of a registry's options.
struct node_command_line : registry_command_line {
  std::optional<deploy_request> deploy;
};

/// Parses the arguments after the name of the program or subcommand. `program` is that name, for error messages. Fails
/// with `invalid_argument` and a message that describes an invalid argument.
[[nodiscard]] result<node_command_line> parse_node_command_line(std::string_view program,
                                                                std::span<const std::string> arguments);

/// The output of --help, which ends with a line feed.
[[nodiscard]] std::string node_help(std::string_view program);

/// Declares `muster node`. Its options store their values in `line`.
void declare_node(verb_parser& verb, node_command_line& line);

}  // namespace muster::apps
