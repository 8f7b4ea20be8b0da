#pragma once

#include <chrono>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::config {

/// Prints `text` on standard output and exits with status 0.
struct show_text {
  std::string text;
};
/// Prints the version.
struct show_version {};
/// `muster registry …`; the arguments are for parse_registry_command_line.
struct run_registry {
  std::vector<std::string> arguments;
};
/// `muster node …`; the arguments are for parse_node_command_line.
struct run_node {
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
/// `muster status …`, `servers`, `nodes` and `replicas`; all words are for parse_operate_command_line.
struct run_operate {
  std::vector<std::string> arguments;
};
/// `muster receptionist …`; the arguments are for parse_receptionist_command_line.
struct run_receptionist {
  std::vector<std::string> arguments;
};
struct backup_database {
  std::string database;
  std::string folder;
};
struct restore_database {
  std::string folder;
  std::string database;
};
struct export_database {
  std::string database;
  std::string file;         ///< "-" is standard output
  bool is_for_icegriddb{};  ///< write the format of IceGrid's tool icegriddb instead of JSON
};
struct import_database {
  std::string source;  ///< a file, "-" for standard input, or the locator of a registry
  std::string database;
  bool is_from_registry{};
  bool replaces{};  ///< --replace: replace the data that is already in the database
  bool skips_invalid{};
  std::vector<std::pair<std::string, std::string>> properties;
};
struct show_database {
  std::string database;
};
struct check_database {
  std::string database;
};
/// `muster db diverged`. `file` holds the changes that a failed master had accepted but did not replicate.
struct show_diverged_tail {
  std::string file;
  bool should_apply{};              ///< --apply: make the changes again, on the master found via `properties`
  std::vector<std::uint64_t> only;  ///< --only: use only the changes with these numbers; empty for all
  std::vector<std::pair<std::string, std::string>> properties;
};
struct ping_replica {
  std::string locator;  ///< a proxy with endpoints; if empty, Ice.Default.Locator is used
  std::chrono::milliseconds timeout{};
  std::vector<std::pair<std::string, std::string>> properties{};  ///< Ice's properties for the connection
};

struct make_token {
  std::string name;
  std::string right{"read"};
  std::string file;  ///< if empty, the line for the file is printed
};

/// The parsed command line of `muster`.
using command = std::variant<show_text, show_version, run_registry, run_node, run_app, run_events, run_receptionist,
                             backup_database, restore_database, export_database, import_database, show_database,
                             check_database, show_diverged_tail, ping_replica, run_operate, make_token>;

/// Parses all arguments after the program's name. If there are no arguments, or if they ask for help, the result is
/// `show_text`. The `run_*` commands have their own parsers, so they get their arguments unchanged, even --help.
/// Wrong usage fails with `invalid_argument`, whose message describes the error in one sentence.
[[nodiscard]] result<command> parse_command_line(std::span<const std::string> arguments);

}  // namespace muster::config
