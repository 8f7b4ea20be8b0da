#pragma once

#include <vector>

#include "muster/catalog/state.hpp"

namespace muster::catalog {

struct ownership {
  std::vector<ref<application>> applications;  ///< `owned` of each has only the entries that it may deploy
  disputed_names disputed;
};

/// Gives each id of a server, adapter, replica group or object one owner. The database may come from an earlier version
/// of Muster, which did not expand templates. So stored applications may clash with each other, within themselves, or
/// with the dynamic registrations in `dynamic`. `dynamic` must have no applications.
///
/// The order of precedence is: dynamic registrations, entries that do not come from a template, entries from templates.
/// At equal precedence the older application wins. An earlier version served no entries from templates, so each entry
/// that it served keeps its id. An entry that loses its id is left out, and a problem is recorded for its application
/// and its server. The result depends only on the stored rows, not on their history.
[[nodiscard]] ownership decide_ownership(const state& dynamic, std::vector<ref<application>> applications);

}  // namespace muster::catalog
