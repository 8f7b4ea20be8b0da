#pragma once

#include <string>
#include <vector>
#include "muster/grid/services/view.hpp"

namespace muster::services {

/// Asks for the start of an on-demand service, because a caller waits for an instance with these tags.
struct wake_request {
  std::string service{};
  std::vector<std::string> tags{};

  friend auto operator<=>(const wake_request&, const wake_request&) = default;
};

/// The instances of which one must start, or finish its start, before the caller gets an answer. Empty if an instance
/// serves already, or if none can be woken.
[[nodiscard]] std::vector<const instance*> sleepers_for(const wake_request& wanted, const view& all);

}  // namespace muster::services
