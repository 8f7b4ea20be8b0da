#pragma once

#include <memory>

#include "muster/catalog/state.hpp"
#include "muster/locator/activity.hpp"
#include "muster/locator/well_known.hpp"

namespace muster::locator {

/// All data for locate requests and queries, at one moment. It is immutable: one writer publishes it as a whole, and
/// any thread reads it. Results point into the view, so a reader must keep the view until the reply is written.
struct view {
  /// The stored catalog, which is the same on all replicas that have applied the same changes.
  catalog::state state;

  /// The registry's own objects; never null.
  std::shared_ptr<const well_known> builtins{std::make_shared<const well_known>()};

  /// The nodes and their servers. An adapter that is deployed in `state` but not active here is reported as
  /// unavailable, not as unknown.
  locator::activity activity;
};

}  // namespace muster::locator
