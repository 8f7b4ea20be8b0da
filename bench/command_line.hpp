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
  std::vector<std::string> selected_names;
  bool large = false;
  bool list_only = false;
  std::filesystem::path json;
  std::filesystem::path directory;
  std::optional<std::uint16_t> constant_servant_port;
};

/// Reads the arguments. Returns an exit code if the program should exit immediately (after help, or a bad argument).
[[nodiscard]] std::optional<int> read_command_line(int argc, char** argv, command_line& out);

}  // namespace muster::bench
