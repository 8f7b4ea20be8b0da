#pragma once

#include "muster/base/result.hpp"
#include "muster/descriptor/contents.hpp"

namespace muster::descriptor {

/// Checks one application without regard to others. Fails with `invalid_argument`, whose message names the first of
/// `contents::problems` and where in the application it is. The catalog checks for conflicts with other applications
/// and for undefined replica groups.
[[nodiscard]] result<void> validate(const contents& expanded);
[[nodiscard]] result<void> validate(const IceGrid::ApplicationDescriptor& application);

}  // namespace muster::descriptor
