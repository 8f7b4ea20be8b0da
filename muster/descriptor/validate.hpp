#pragma once

#include "muster/base/result.hpp"
#include "muster/descriptor/contents.hpp"

namespace muster::descriptor {

/// Checks one application without regard to others. `invalid_argument` names the first of `contents::problems`, with
/// its place. The catalog checks for conflicts with other applications and for undefined replica groups.
[[nodiscard]] result<void> validate(const contents& expanded);
[[nodiscard]] result<void> validate(const IceGrid::ApplicationDescriptor& application);

}  // namespace muster::descriptor
