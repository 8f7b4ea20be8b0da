#pragma once

#include <chrono>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::grid::registry {

/// Fails if a command for a node or a server has waited too long for the replica's strand, for example during a hanging
/// disk write. Its sender may have given up, and the command would undo what was done at another replica meanwhile.
[[nodiscard]] inline result<void> check_command_age(duration waited) {
  constexpr std::chrono::seconds wait_max{10};
  if (waited <= wait_max) return {};
  return fail(errc::unavailable,
              "the command was not executed, because this replica was stuck for over {} s; try again",
              wait_max.count());
}

}  // namespace muster::grid::registry
