#pragma once

#include <vector>

#include "muster/grid/catalog/state.hpp"

namespace muster::grid::catalog {

struct ownership {
  /// The applications, each with its `owned` list of the definitions that are in effect. If several definitions use the
  /// same id, only the one that gets the id is listed.
  std::vector<ref<application>> applications;
  disputed_names disputed;
};

/// Gives each id one owner among the *entries* (servers, adapters, replica groups and objects) of `applications` and
/// the dynamic registrations in `dynamic`. `dynamic` must have no applications. Ids can clash because an earlier
/// version of Muster ignored templates: it accepted an application without checking the ids in its templates.
///
/// Dynamic registrations rank first, then replica groups with their objects, and then the other entries that do not
/// come from a template. Entries from templates rank last, so that an upgrade displaces no entry that was in use. At
/// equal rank the older application wins. An entry that loses its id is left out, and a problem is recorded for its
/// application and its server. The result depends only on the stored rows, not on the changes that led to them.
[[nodiscard]] ownership decide_ownership(const state& dynamic, std::vector<ref<application>> applications);

}  // namespace muster::grid::catalog
