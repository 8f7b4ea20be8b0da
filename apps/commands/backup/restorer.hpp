#pragma once

#include <span>
#include <vector>

#include "apps/commands/operate/api_client.hpp"
#include "muster/grid/catalog/transfer/restore_plan.hpp"

namespace muster::apps::backup {

/// Sends the steps of a restore to the master as ordinary changes, and returns the failures. `planned_from` is the
/// grid's state when the steps were planned. If the master rejects an application, the others are still restored, but
/// all later removals are skipped. Any other failure, such as a lost connection or a rejected batch of small changes,
/// ends the restore.
[[nodiscard]] std::vector<error> carry_out(std::span<const grid::catalog::transfer::restore_step> steps,
                                           const grid::catalog::state& planned_from, const operate::api_client& master,
                                           bool allows_down);

}  // namespace muster::apps::backup
