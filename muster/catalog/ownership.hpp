#pragma once

#include <vector>

#include "muster/catalog/state.hpp"

namespace muster::catalog {

struct ownership {
  std::vector<ref<application>> applications;  ///< `application::owned` omits the entries that lost their id
  disputed_names disputed;
};

/// Gives each id of a server, adapter, replica group or object one owner. The database may come from an earlier version
/// of Muster, which did not expand templates. So stored applications may clash with each other, within themselves, or
/// with the dynamic registrations in `dynamic`. `dynamic` must have no applications.
///
/// Dynamic registrations rank first, then entries that do not come from a template. Entries from templates rank last:
/// the earlier version ignored them, and they must not displace an entry that it served. At equal rank the older
/// application wins. An entry that loses its id is left out, and a problem is recorded for its application and its
/// server. The result depends only on the stored rows, not on their history.
[[nodiscard]] ownership decide_ownership(const state& dynamic, std::vector<ref<application>> applications);

}  // namespace muster::catalog
