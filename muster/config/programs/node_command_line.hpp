#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/config/programs/registry_command_line.hpp"

namespace muster::config {

/// `--deploy FILE [TARGET | NAME=VALUE]...`
struct deploy_request {
  std::string file;  ///< relative to the directory in which the command was started
  std::vector<std::string> targets;
  std::map<std::string, std::string> variables;
};

/// The parsed command line of `muster node` and of `icegridnode`. A node may contain a registry, so it takes all of a
/// registry's options.
struct node_command_line : registry_command_line {
  std::optional<deploy_request> deploy;
};

/// Like `parse_registry_command_line`.
[[nodiscard]] result<node_command_line> parse_node_command_line(std::string_view program,
                                                                std::span<const std::string> arguments);

/// The output of --help, which ends with a line feed.
[[nodiscard]] std::string node_help(std::string_view program);

}  // namespace muster::config
