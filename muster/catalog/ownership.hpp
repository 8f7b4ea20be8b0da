#pragma once

#include <vector>

#include "muster/catalog/state.hpp"

namespace muster::catalog {

struct ownership {
  std::vector<ref<application>> applications;  ///< with the `contents` that each may deploy
  disputed_names disputed;
};

/// Gives each name one owner. Earlier versions did not expand templates, so stored applications may clash with each
/// other, within themselves, or with the dynamic registrations in `dynamic`, which must have no applications.
///
/// Dynamic registrations come first, then entries without a template, then the others; within each class the older
/// application comes first. So an entry that an earlier version served keeps its name. A losing entry is left out, and
/// its application and its server get a problem. The result depends only on the stored rows, not on their history.
[[nodiscard]] ownership decide_ownership(const state& dynamic, std::vector<ref<application>> applications);

}  // namespace muster::catalog
