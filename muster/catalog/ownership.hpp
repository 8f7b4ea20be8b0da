#pragma once

#include <vector>

#include "muster/catalog/state.hpp"

namespace muster::catalog {

struct ownership {
  std::vector<ref<application>> applications;  ///< the `contents` of each has only the entries that it may deploy
  disputed_names disputed;
};

/// Gives each name one owner. Earlier versions did not expand templates, so stored applications may clash with each
/// other, within themselves, or with the dynamic registrations in `dynamic`. That state must have no applications.
///
/// The order of precedence is: dynamic registrations, entries that do not come from a template, entries from templates.
/// Within each class the older application wins. So an entry that an earlier version served keeps its name. An entry
/// that loses its name is left out, and a problem is recorded for its application and its server. The result depends
/// only on the stored rows, not on their history.
[[nodiscard]] ownership decide_ownership(const state& dynamic, std::vector<ref<application>> applications);

}  // namespace muster::catalog
