#pragma once

#include <memory>
#include "muster/grid/services/call_policy.hpp"

namespace muster::grid::registry::probes {

/// This machine's name and the addresses of its interfaces, at most five seconds old. `own_machine()->has(address)`
/// returns whether an address belongs to this machine. Any thread may call it.
[[nodiscard]] std::shared_ptr<const services::machine> own_machine();

}  // namespace muster::grid::registry::probes
