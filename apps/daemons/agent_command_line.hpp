#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/daemons/registry_command_line.hpp"
#include "muster/base/result.hpp"

namespace muster::apps {

class verb_parser;

/// The options of `muster agent`, as they were given. An omitted option is an empty string.
struct agent_options {
  bool is_dev{false};
  bool is_server{false};
  bool is_insecure{false};
  bool requires_token{false};
  bool runs_programs{false};
  bool runs_scripts{false};
  bool prints_config{false};
  std::string name{};
  std::string bind{};
  std::string advertise{};
  std::string client{};
  std::vector<std::string> join{};  ///< the server agents to join, each as `HOST` or `HOST:PORT`
  std::string data{};
  std::string tls{};
  std::vector<std::string> etcd{};
  std::string services{};
  std::vector<std::string> meta{};  ///< the node's metadata, each as `KEY=VALUE`
  std::string zone{};
};

struct agent_command_line : registry_command_line {
  agent_options options;
};

/// Parses the arguments after the name of the subcommand. Fails with `invalid_argument` and a message that names an
/// invalid argument, or options that exclude each other.
[[nodiscard]] result<agent_command_line> parse_agent_command_line(std::string_view program,
                                                                  std::span<const std::string> arguments);

/// The output of --help, which ends with a line feed.
[[nodiscard]] std::string agent_help(std::string_view program);

/// Declares `muster agent`. Its options store their values in `line`.
void declare_agent(verb_parser& verb, agent_command_line& line);

}  // namespace muster::apps
