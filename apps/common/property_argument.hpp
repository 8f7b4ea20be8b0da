#pragma once

#include <optional>
#include <string>
#include <utility>

namespace muster::apps {

/// The name of the internal property in which a command stores the value of its option `--agent`.
inline constexpr const char* agent_property = "Muster.Command.Agent";
inline constexpr const char* timeout_property = "Muster.Command.Timeout";

/// Reads a property from an argument `--Name=Value`. As in Ice, `--Name` alone means 1. Returns nullopt for an option
/// such as `--daemon`: every property has a dot in its name, and no option does.
[[nodiscard]] inline std::optional<std::pair<std::string, std::string>> as_property(const std::string& argument) {
  if (!argument.starts_with("--")) return std::nullopt;
  const std::size_t equals = argument.find('=');
  std::string name = argument.substr(2, equals == std::string::npos ? equals : equals - 2);
  if (!name.contains('.')) return std::nullopt;
  return std::pair{std::move(name), equals == std::string::npos ? std::string{"1"} : argument.substr(equals + 1)};
}

}  // namespace muster::apps
