#pragma once

#include "muster/grid/catalog/descriptor/slice_types.hpp"

namespace muster::grid::deployment::observation {

/// Returns the update with which `catalog::descriptor::apply_update` turns `before` into `after`. The order of servers
/// and replica groups is ignored. The update contains only the entries that differ. It shares instances of Slice
/// classes, such as server descriptors, with `after`.
[[nodiscard]] IceGrid::ApplicationUpdateDescriptor update_between(const IceGrid::ApplicationDescriptor& before,
                                                                  const IceGrid::ApplicationDescriptor& after);

}  // namespace muster::grid::deployment::observation
