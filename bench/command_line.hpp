#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "bench/measurement.hpp"

namespace muster::bench {

struct command_line {
  run_settings run;
  std::vector<std::string> selected_names;  ///< the measurements to run; if empty, the default ones
  bool large = false;                       ///< also run the measurement with a million objects
  bool list_only = false;
  std::filesystem::path json;                          ///< the file for the results
  std::filesystem::path directory;                     ///< the folder for the registries' databases
  std::optional<std::uint16_t> constant_servant_port;  ///< if set, only run `serve_constant` (constant_servant.hpp)
};

/// Reads the arguments. Returns an exit code if the program should exit immediately (after help, or a bad argument).
[[nodiscard]] std::optional<int> read_command_line(int argc, char** argv, command_line& out);

}  // namespace muster::bench
