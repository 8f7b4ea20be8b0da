#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "apps/commands/run/run_command_line.hpp"

namespace muster::apps {

/// `muster run` replaces only applications that have this description.
inline constexpr std::string_view run_description =
    "Made by muster run. Without this description, that leaves it alone.";

/// Makes the paths of the program and of its folder absolute, and `check` a value of `Muster.Check` or empty. Fails
/// with `invalid_argument` for what a descriptor cannot say.
[[nodiscard]] result<config::deploy_program> resolve_program(config::deploy_program wanted);

/// The XML of an application with one copy on each of `nodes`, which may repeat. `wanted` has been resolved.
[[nodiscard]] std::string descriptor_text(const config::deploy_program& wanted, const std::vector<std::string>& nodes);

}  // namespace muster::apps
