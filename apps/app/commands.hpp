#pragma once

#include "apps/app/report.hpp"
#include "muster/config/programs/app_command_line.hpp"

/// The verbs of `muster app` (docs/guide-app-command.md).
namespace muster::apps::app {

void validate_files(const config::app_command_line& line, report& out);
void show_files(const config::app_command_line& line, report& out);
void list_applications(const config::app_command_line& line, report& out);
void describe_applications(const config::app_command_line& line, report& out);

/// Runs `diff`, `add`, `sync`, `update` and `remove`. All changes are first tried on a copy of the registry's
/// applications, and none is sent if one fails there. Then they are sent in order, until the registry refuses one.
void change_applications(const config::app_command_line& line, report& out);

}  // namespace muster::apps::app
