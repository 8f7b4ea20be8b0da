#pragma once

#include <span>
#include <vector>

#include "apps/commands/operate/api_client.hpp"
#include "muster/grid/catalog/transfer/restore_plan.hpp"

namespace muster::apps::backup {

/// Sends the steps to the master as ordinary changes, and returns the failures. `planned_from` is the state with which
/// the plan begins. An application that fails does not keep the others from being restored, but nothing is removed
/// after it.
[[nodiscard]] std::vector<error> carry_out(std::span<const transfer::restore_step> steps,
                                           const catalog::state& planned_from, const operate::api_client& master,
                                           bool allows_down);

}  // namespace muster::apps::backup
