#pragma once

#include <algorithm>
#include <optional>
#include <string>

#include "apps/commands/operate/commands.hpp"

namespace muster::apps::backup {

/// The verbs of `muster backup`. Each returns its exit status, or the error to print.
[[nodiscard]] result<int> save(const operate::command_line& line, const operate::api_client& registry);
[[nodiscard]] result<int> restore(const operate::command_line& line, const operate::api_client& registry);

[[nodiscard]] inline std::optional<std::string> option_of(const operate::command_line& line, std::string_view name) {
  const auto found = std::ranges::find(line.parameters, name, &operate::pairs::value_type::first);
  return found != line.parameters.end() ? std::optional{found->second} : std::nullopt;
}

}  // namespace muster::apps::backup
