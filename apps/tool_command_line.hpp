#pragma once

#include <span>
#include <string>
#include <variant>
#include <vector>

#include "apps/commands/completion/complete_command_line.hpp"
#include "apps/commands/db/db_command_line.hpp"
#include "apps/commands/ping/ping_command_line.hpp"
#include "apps/commands/run/run_command_line.hpp"
#include "apps/commands/tls/tls_command_line.hpp"
#include "apps/commands/token/token_command_line.hpp"
#include "apps/common/show_text.hpp"
#include "apps/tree/command_page.hpp"
#include "muster/base/result.hpp"

namespace muster::apps {

/// Prints the version.
struct show_version {
  bool writes_json{};
};
/// `muster registry …`; the arguments are for parse_registry_command_line.
struct run_registry {
  std::vector<std::string> arguments;
};
/// `muster node …`; the arguments are for parse_node_command_line.
struct run_node {
  std::vector<std::string> arguments;
};
/// `muster agent …`; the arguments are for parse_agent_command_line.
struct run_agent {
  std::vector<std::string> arguments;
};
/// `muster app …`; the arguments are for parse_app_command_line.
struct run_app {
  std::vector<std::string> arguments;
};
/// `muster events …`; the arguments are for parse_events_command_line.
struct run_events {
  std::vector<std::string> arguments;
};
/// A command for operators, such as `muster status`, `servers` or `backup`. The arguments include the command's name,
/// and are passed to parse_operate_command_line.
struct run_operate {
  std::vector<std::string> arguments;
};
/// `muster receptionist …`; the arguments are for parse_receptionist_command_line.
struct run_receptionist {
  std::vector<std::string> arguments;
};

/// The parsed command line of `muster`.
using command = std::variant<show_text, show_version, run_registry, run_node, run_agent, run_app, run_events,
                             run_receptionist, backup_database, restore_database, export_database, import_database,
                             show_database, check_database, show_diverged_tail, ping_replica, run_operate, make_token,
                             make_authority, make_certificate, renew_certificate, deploy_program, complete_word>;

/// Parses all arguments after the program's name. If there are no arguments, or if they ask for help, the result is
/// `show_text`. The `run_*` commands have their own parsers, so they get their arguments unchanged, even --help.
/// Wrong usage fails with `invalid_argument`, whose message describes the error in one sentence.
[[nodiscard]] result<command> parse_command_line(std::span<const std::string> arguments);

/// Returns the help page of every command and subcommand, beginning with `muster` itself.
[[nodiscard]] std::vector<command_page> command_pages();

}  // namespace muster::apps
