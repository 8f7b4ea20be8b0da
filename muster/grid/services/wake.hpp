#pragma once

#include <string>
#include <vector>
#include "muster/grid/services/view.hpp"

namespace muster::grid::services {

/// Asks for the start of an on-demand service, because a caller waits for an instance with these tags.
struct wake_request {
  std::string service{};
  std::vector<std::string> tags{};

  friend auto operator<=>(const wake_request&, const wake_request&) = default;
};

/// Returns the instances that could be started for this request, or are already starting. The caller waits for one of
/// them. The result is empty if an instance already serves, or if none can be started.
[[nodiscard]] std::vector<const instance*> instances_to_wake(const wake_request& wanted, const view& all);

}  // namespace muster::grid::services
