#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "muster/base/result.hpp"

/// Parsing and help for the commands that take both options and properties.
namespace muster::config {

/// Returns the arguments that set a property (such as --Ice.Config=FILE) as names and values, and the other arguments.
[[nodiscard]] std::pair<std::vector<std::pair<std::string, std::string>>, std::vector<std::string>> split_properties(
    std::span<const std::string> arguments);

/// Returns the arguments that set properties (`--A.B=1`), in order, and lets `app` parse the others. Fails with
/// `invalid_argument` and a message that names the first invalid argument. `stray_message` is the message for an
/// argument that is neither an option nor a property.
[[nodiscard]] result<std::vector<std::pair<std::string, std::string>>> parse_arguments(
    CLI::App& app, std::string_view program, std::span<const std::string> arguments, std::string_view stray_message);

[[nodiscard]] inline bool asks_for_help(const std::string& argument) {
  return argument == "-h" || argument == "--help";
}

/// Adds `--agent`, which appends `agent_property`.
void add_agent_option(CLI::App& parser, std::vector<std::pair<std::string, std::string>>& properties);

/// Adds the options that say where and as whom to log in. Each appends its property.
void add_connection_options(CLI::App& parser, std::vector<std::pair<std::string, std::string>>& properties);

/// The help text: a table of the options, followed by `footer`, in which `{program}` is replaced with the program's
/// name.
[[nodiscard]] std::string help_text(CLI::App& app, std::string_view program, std::size_t column_width,
                                    std::string footer);

/// CLI11's validator for `--delay`: the complaint, or an empty text.
[[nodiscard]] std::string check_delay(const std::string& value);

}  // namespace muster::config
