#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"

namespace muster::apps {

class verb_parser;

/// The options for running as a daemon. They are the same as those of icegridregistry.
struct daemon_request {
  bool is_enabled{};              ///< --daemon: run in the background
  std::string pid_file;           ///< --pidfile; relative to the directory in which the command was started
  bool keeps_file_descriptors{};  ///< --noclose: keep inherited file descriptors open
  bool keeps_directory{};         ///< --nochdir: do not change the working directory to /
};

/// The parsed command line of `muster registry` and of `icegridregistry`.
struct registry_command_line {
  enum class action { run, show_help, show_version, list_properties };

  action requested{action::run};
  /// The arguments of the form `--Name=Value`, in order. As in Ice, `--Name` alone means 1. These properties override
  /// those in configuration files.
  std::vector<std::pair<std::string, std::string>> properties;
  grid::daemon::start_options start;
  daemon_request daemon;
};

/// Parses the arguments after the name of the program or subcommand. `program` appears in error messages. Fails with
/// `invalid_argument` and a message that describes the first invalid argument.
[[nodiscard]] result<registry_command_line> parse_registry_command_line(std::string_view program,
                                                                        std::span<const std::string> arguments);

/// The output of --help, which ends with a line feed.
[[nodiscard]] std::string registry_help(std::string_view program);

/// Declares `muster registry`. Its options store their values in `line`.
void declare_registry(verb_parser& verb, registry_command_line& line);

}  // namespace muster::apps
