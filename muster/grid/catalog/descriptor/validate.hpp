#pragma once

#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/contents.hpp"

namespace muster::grid::catalog::descriptor {

/// Checks one application without regard to others. If it has problems, the result is `invalid_argument`, with the
/// first of `contents::problems` as the message. Conflicts with other applications and undefined replica groups are
/// left for the catalog to find.
[[nodiscard]] result<void> validate(const contents& expanded);
[[nodiscard]] result<void> validate(const IceGrid::ApplicationDescriptor& application);

}  // namespace muster::grid::catalog::descriptor
