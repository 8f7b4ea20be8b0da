#pragma once

#include <memory>

#include "muster/grid/catalog/state.hpp"
#include "muster/grid/locator/activity.hpp"
#include "muster/grid/locator/well_known.hpp"

namespace muster::grid::locator {

/// All data for locate requests and queries, at one moment. It is immutable: one writer publishes it as a whole, and
/// any thread reads it. Lookups return pointers into the view, so keep the view alive until the reply is built.
struct view {
  /// The stored catalog, which is the same on all replicas that have applied the same changes.
  catalog::state state;

  /// The registry's own objects, such as `<instance>/Locator`. Never null.
  std::shared_ptr<const well_known> builtins{std::make_shared<const well_known>()};

  /// What the nodes have reported about their servers and adapters. If an application in `state` defines an adapter
  /// that is not active here, a locate request for it gets the status `unavailable`, not `unknown`.
  locator::activity activity;
};

}  // namespace muster::grid::locator
