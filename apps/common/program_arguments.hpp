#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

/// Options and properties that several commands have.
namespace muster::apps {

/// Returns the arguments that set a property (such as --Ice.Config=FILE) as names and values, and the other arguments.
[[nodiscard]] std::pair<std::vector<std::pair<std::string, std::string>>, std::vector<std::string>> split_properties(
    std::span<const std::string> arguments);

/// Lets `app` parse the arguments. Fails with `invalid_argument` and a message that names the first invalid argument,
/// and suggests an option for a typo. `stray_message` is the message for a surplus argument that is no option.
[[nodiscard]] result<void> parse_options(CLI::App& app, std::string_view program, std::vector<std::string> arguments,
                                         std::string_view stray_message);

/// Returns the arguments that set properties (`--A.B=1`), in order, and gives the others to `parse_options`.
[[nodiscard]] result<std::vector<std::pair<std::string, std::string>>> parse_arguments(
    CLI::App& app, std::string_view program, std::span<const std::string> arguments, std::string_view stray_message);

[[nodiscard]] inline bool asks_for_help(const std::string& argument) {
  return argument == "-h" || argument == "--help";
}

/// Returns the long name of each option, such as "--json".
[[nodiscard]] std::vector<std::string> long_options_of(const CLI::App& app);

/// Adds `--version`, and makes `--help` an ordinary flag. The caller reads both with `CLI::App::count`.
void add_help_and_version_flags(CLI::App& parser);

void add_json_option(CLI::App& parser, bool& writes_json, const char* description = "Write the result as JSON.");

/// Adds the option `--agent`, whose value is appended to `properties` as `agent_property`.
CLI::Option* add_agent_option(CLI::App& parser, std::vector<std::pair<std::string, std::string>>& properties);

/// The title under which the help lists the options of `add_connection_options`.
inline constexpr const char* connection_options_title = "Connection options";

/// Adds the options that select the grid and the login, such as `--locator` and `--username`. Each option appends its
/// value to `properties`.
void add_connection_options(CLI::App& parser, std::vector<std::pair<std::string, std::string>>& properties);

/// These two functions add the options `--stable` and `--allow-down` to a command that deploys.
void add_stable_option(CLI::App& parser, std::string& time);
void add_down_option(CLI::App& parser, bool& allows_down_nodes);

/// CLI11's validator for `--delay`. Returns the error message, or an empty string for a valid value.
[[nodiscard]] std::string check_delay(const std::string& value);

/// Returns a CLI11 transformer that converts a time to a number of `unit`s: for seconds, `2m` becomes 120. A bare
/// number is left unchanged.
[[nodiscard]] CLI::Validator time_as_number_of(duration unit);

/// Returns a range validator that fails with `complaint`. The message of `CLI::Range` would quote the transformed value
/// instead of what the user typed.
template <typename Number>
[[nodiscard]] CLI::Validator number_from_to(Number least, Number most, const char* complaint) {
  const auto check = [range = CLI::Range(least, most), complaint](std::string& value) {
    return std::string{range(value).empty() ? "" : complaint};
  };
  return CLI::Validator{check, /*validator_desc=*/""};
}

}  // namespace muster::apps
