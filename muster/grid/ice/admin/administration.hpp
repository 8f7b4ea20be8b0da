#pragma once

#include <memory>

#include "muster/base/result.hpp"
#include "muster/grid/ice/admin/verifiers.hpp"
#include "muster/grid/ice/locate/registry_host.hpp"
#include "muster/grid/registry/admin/administration.hpp"

namespace muster::grid::ice {

class session_host;

/// Adds the objects that create sessions: `Registry` (on a slave `Registry-<replica>`), and the session managers for
/// Glacier2 if their endpoints are configured. `adapters` holds the replica's object adapters, which get these objects,
/// and the replica's settings. Call this function before the object adapters take requests.
///
/// `verifiers` decide who gets a session. Returns the object through which the servants reach the replica.
std::shared_ptr<session_host> add_administration(const servant_context& adapters,
                                                 std::shared_ptr<registry::administration> administration,
                                                 permissions_verifiers verifiers);

}  // namespace muster::grid::ice
