#pragma once

#include "apps/commands/app/app_command_line.hpp"
#include "apps/commands/app/grid_connection.hpp"
#include "apps/commands/app/report.hpp"

/// The subcommands of `muster app` (docs/reference/commands.md).
namespace muster::apps::app {

void validate_files(const app_command_line& line, report& out);
void show_files(const app_command_line& line, report& out);
void list_applications(const app_command_line& line, report& out);
void describe_applications(const app_command_line& line, report& out);

/// Runs `diff`, `add`, `sync`, `update` or `remove`. It first tries all changes on a local copy of the registry's
/// applications. If all succeed, it sends them to the registry in order, and stops at the first one that is refused.
/// `diff` and `--dry-run` send no changes.
void change_applications(const app_command_line& line, report& out);

/// Maps each application's name to the value of its JSON field `member` in `/api/v1/applications`. Null and missing
/// values are left out. The result is empty with IceGrid, which lacks that route.
[[nodiscard]] boost::json::object member_of_applications(const grid_connection& grid, std::string_view member);

/// Returns a list of applications that includes `name` if it exists.
[[nodiscard]] result<boost::json::value> list_with_application(const grid_connection& grid, const std::string& name);
/// Returns the unfinished rollout of the application `name` in a list of applications, or null.
[[nodiscard]] boost::json::value rollout_in(const boost::json::array& applications, const std::string& name);

void show_history(const app_command_line& line, report& out);
void show_rollouts(const app_command_line& line, report& out);
void roll_back(const app_command_line& line, report& out);

/// Runs `resume` or `undo`.
void continue_rollouts(const app_command_line& line, report& out);

/// Runs `change`, a request that may wait for servers indefinitely. Meanwhile it polls the applications with `list`, in
/// order to show the progress and to notice if the master stops answering.
[[nodiscard]] result<void> with_progress(const std::function<result<boost::json::value>()>& list,
                                         const std::string& name, const std::function<result<void>()>& change);
[[nodiscard]] result<void> with_progress(const grid_connection& grid, const std::string& name,
                                         const std::function<result<void>()>& change);

}  // namespace muster::apps::app
