#pragma once

#include "muster/descriptor/slice_types.hpp"

namespace muster::observation {

/// The update that `descriptor::apply_update` needs to turn `before` into `after`, except for the order of servers and
/// replica groups. It contains only entries that differ, and shares class instances with `after`.
[[nodiscard]] IceGrid::ApplicationUpdateDescriptor update_between(const IceGrid::ApplicationDescriptor& before,
                                                                  const IceGrid::ApplicationDescriptor& after);

}  // namespace muster::observation
