#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::apps {

class verb_parser;

/// The parsed command line of `muster receptionist`.
struct receptionist_command_line {
  enum class action { run, show_help, show_version, find, keys, members };

  action requested{action::run};
  std::string name;                 ///< --name: this node's name in the cluster
  std::string listen;               ///< --listen: the endpoints at which other nodes connect
  std::vector<std::string> seeds;   ///< --seed, in order
  std::optional<std::string> file;  ///< --config: the configuration file
  bool stays{};                     ///< --stay: keep running after the end of standard input
  bool writes_json{};               ///< --json: print JSON instead of text
  /// The arguments of the form `--Name=Value`, in order. As in Ice, `--Name` alone means 1.
  std::vector<std::pair<std::string, std::string>> properties;
  std::string key;      ///< the key for `find`, or the prefix for `keys`
  std::string timeout;  ///< --timeout: how long a query keeps retrying
  std::string help;     ///< a verb's help text, if it was requested

  [[nodiscard]] bool is_query() const noexcept { return requested >= action::find; }
};

/// Parses the arguments after `muster receptionist`. `program` is the program's name in error messages. Fails with
/// `invalid_argument` and a message that describes the first invalid argument.
[[nodiscard]] result<receptionist_command_line> parse_receptionist_command_line(std::string_view program,
                                                                                std::span<const std::string> arguments);

/// Merges the properties from files with the command line. Options such as `--name` override `--Name=Value` arguments,
/// and both override the files. The default log level is `warning`, or `error` for a query. Fails with
/// `invalid_argument` if the node needs a name and has none, if a seed is not a single endpoint, or if a property is
/// not `cluster.*`, `Ice*` or Muster.Log.Level.
[[nodiscard]] result<config::property_map> merge_receptionist_properties(config::property_map from_files,
                                                                         const receptionist_command_line& line);

/// The output of --help, which ends with a line feed.
[[nodiscard]] std::string receptionist_help(std::string_view program);

/// Declares `muster receptionist`. Its options store their values in `line`.
void declare_receptionist(verb_parser& verb, receptionist_command_line& line);

}  // namespace muster::apps
