#pragma once

#include <span>
#include <string>

#include "apps/daemons/registry_command_line.hpp"
#include "apps/tree/verb_parser.hpp"

/// The options that a registry, a node and an agent have in common.
namespace muster::apps {

inline constexpr const char* daemon_exit_status =
    "0 stopped on request; 1 an option or a property is invalid, or the start failed. One line on standard error says "
    "why.";

/// Adds the options that all daemons share. Some apply to a node only if it also runs a replica of the registry. The
/// help lists them under `registry_heading`.
void add_daemon_options(verb_parser& verb, registry_command_line& line, const std::string& registry_heading);

/// Parses a daemon's arguments into `line`, which must be the object that was passed to `add_daemon_options`.
[[nodiscard]] result<void> parse_daemon_arguments(verb_parser& verb, registry_command_line& line,
                                                  std::span<const std::string> arguments);

}  // namespace muster::apps
