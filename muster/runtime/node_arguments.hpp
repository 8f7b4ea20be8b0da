#pragma once

#include <span>
#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::cluster {

inline constexpr const char* log_level_property = "Muster.Log.Level";

/// The command line of a program with a `muster::node`.
struct node_arguments {
  bool asks_for_help{false};
  config::property_map properties{};
  std::vector<std::string> words{};  ///< the positional arguments, including everything after `--`
};

/// Parses the command line, and reads the files named by `--config`. `arguments` must not include the program's name.
/// An error's message is one sentence.
[[nodiscard]] result<node_arguments> read_node_arguments(std::span<const std::string> arguments,
                                                         bool leaves_unknown_options = false);
[[nodiscard]] std::string node_help(std::string_view program);

}  // namespace muster::cluster
