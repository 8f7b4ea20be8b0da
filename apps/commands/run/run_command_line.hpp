#pragma once

#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "apps/common/show_text.hpp"
#include "muster/base/result.hpp"

namespace muster::apps {

class verb_parser;

/// The parsed command line of `muster run NAME … -- PROGRAM …`.
struct deploy_program {
  std::string name{};
  std::vector<std::string> command{};  ///< the program and its arguments; empty to keep the deployed ones
  int copies{1};
  bool has_copies{false};  ///< --copies was given
  bool keeps{false};       ///< --keep: omitted options keep their deployed values
  bool replaces{false};    ///< --replace: omitted options return to their defaults
  int port{0};             ///< 0 lets each node choose a free port
  std::string check{};     ///< the health check: an HTTP path, `tcp`, `none`, or a value of `Muster.Check`
  std::string grace{};
  std::string delay{};
  std::string stable_time{};
  std::vector<std::string> environment{};  ///< environment variables, each as `NAME=VALUE`
  std::string environment_file{};
  std::string directory{};
  std::string user{};
  std::vector<std::string> tags{};
  std::vector<std::string> nodes{};
  std::string stop_signal{};
  std::string stop_timeout{};
  bool restarts_failing{false};
  bool starts_first{false};
  bool stops_first{false};
  bool is_on_demand{false};
  bool allows_down_nodes{false};
  bool is_dry_run{false};
  bool prints{false};
  bool writes_json{false};
  std::vector<std::pair<std::string, std::string>> properties{};  ///< how to connect to the grid
};

using run_command = std::variant<show_text, deploy_program>;

/// Parses the arguments after `run`. Wrong usage fails with `invalid_argument` and a one-sentence message.
[[nodiscard]] result<run_command> parse_run(std::span<const std::string> arguments);

/// Declares `muster run`. Parsing sets `parsed` from the options before `--`; `parse_run` then adds the program.
void declare_run(verb_parser& verb, run_command& parsed);

}  // namespace muster::apps
