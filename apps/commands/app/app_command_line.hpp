#pragma once

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::apps {

class verb_parser;

enum class app_verb {
  help,
  validate,
  show,
  diff,
  add,
  sync,
  update,
  remove,
  list,
  describe,
  resume,
  undo,
  history,
  rollback,
  rollouts
};

/// The parsed command line of `muster app`.
struct app_command_line {
  app_verb verb{app_verb::help};
  std::string program{"muster app"};  ///< the command including its verb, for messages
  std::string help{};                 ///< the text to print for `app_verb::help`
  std::vector<std::string> files{};
  /// Names of `<target>` elements to select, and variables as `NAME=VALUE`. They apply to all files.
  std::vector<std::string> targets_and_variables{};
  std::vector<std::string> names{};  ///< names of applications
  std::string name{};                ///< the application, for a verb that takes only one
  std::string default_templates{};   ///< a file name; if empty, the templates come from the registry
  bool writes_json{};
  bool is_dry_run{};        ///< only show what would change; set by --dry-run, and by the verb `diff`
  bool refuses_restarts{};  ///< --no-restart: reject a change that would restart or stop a server
  bool restarts{};          ///< --restart: restart the affected servers all at once
  bool waits{};             ///< --wait: wait until the affected servers are healthy
  bool rolls{};             ///< --rolling: restart one server at a time
  bool is_forced{};         ///< --force: cancel a running rollout, or let a rollback remove servers
  std::string delay{};      ///< --delay: how long a server runs after it leaves discovery; empty for the default
  std::string stable_time{};
  bool allows_down_nodes{};
  bool allows_data_loss{};  ///< --allow-data-loss: an update may remove, rename or move servers
  std::string version{};    ///< the version to roll back to; empty for the previous version
  bool starts_first{};
  bool stops_first{};
  /// The `--Name=Value` arguments in order, followed by the properties that options such as `--locator` set.
  std::vector<std::pair<std::string, std::string>> properties{};
};

/// Parses the arguments after `app`. On failure, the error is `invalid_argument` and its message describes the first
/// invalid argument.
[[nodiscard]] result<app_command_line> parse_app_command_line(std::span<const std::string> arguments);

/// Declares `muster app` and its verbs. Parsing a verb fills `line`.
void declare_app(verb_parser& app, app_command_line& line);
/// Declares `muster remove`, which is short for `muster app remove`.
void declare_remove(verb_parser& verb, app_command_line& line);

}  // namespace muster::apps
