#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "apps/tool_command_line.hpp"

namespace muster::apps {

// Each `run` function runs one subcommand and returns the exit code: 0 for success, 1 for failure, 2 for wrong usage.
// `muster agent`, `muster registry`, `muster node` and `muster receptionist` return 1 for wrong usage too.

/// Runs a registry replica. `program` is the name to show in messages, as the user typed it, such as "muster registry"
/// or "icegridregistry".
[[nodiscard]] int run_registry_daemon(std::string_view program, const std::vector<std::string>& arguments);
[[nodiscard]] int run_node_daemon(std::string_view program, const std::vector<std::string>& arguments);
[[nodiscard]] int run_agent_daemon(std::string_view program, const std::vector<std::string>& arguments);
[[nodiscard]] int run(const run_app& command);
[[nodiscard]] int run(const deploy_program& command);
[[nodiscard]] int run(const run_events& command);
/// Runs an operator's command, such as `muster status`. That command returns the exit code 3 if the grid has a problem.
[[nodiscard]] int run(const run_operate& command);
[[nodiscard]] int run(const run_receptionist& command);
[[nodiscard]] int run(const ping_replica& command);
[[nodiscard]] int run(const make_token& command);
[[nodiscard]] int run(const make_authority& command);
[[nodiscard]] int run(const make_certificate& command);
[[nodiscard]] int run(const renew_certificate& command);
[[nodiscard]] int run(const backup_database& command);
[[nodiscard]] int run(const restore_database& command);
[[nodiscard]] int run(const export_database& command);
[[nodiscard]] int run(const import_database& command);
[[nodiscard]] int run(const show_database& command);
[[nodiscard]] int run(const check_database& command);
/// `muster db diverged`: shows or applies the changes that a former master had accepted but did not replicate.
[[nodiscard]] int run(const show_diverged_tail& command);
[[nodiscard]] int run(const show_version& command);
[[nodiscard]] int run(const complete_word& command);

/// Prints Muster's version. As `icegridnode` or `icegridregistry`, it also prints Ice's version on standard error.
void print_version(std::string_view program);
/// Prints one line on standard error: `program: error: message`.
void print_error(std::string_view program, std::string_view message);
/// Prints the error, and keeps it for `print_json_errors`. Only the main thread may call this overload,
/// `set_json_errors` and `print_json_errors`.
void print_error(std::string_view program, const error& cause);
/// Sets whether errors are also printed as JSON. Call it as soon as the command line is known to be valid.
void set_json_errors(bool writes_json);
/// Prints the errors that `print_error` has collected as a JSON object, after a command with `--json` has failed. Does
/// nothing if the command has already written anything to standard output.
void print_json_errors();
/// Prints one line on standard error: `program: warning: message`.
void print_warning(std::string_view program, std::string_view message);

}  // namespace muster::apps
