#pragma once

#include <functional>

#include <Ice/Communicator.h>

#include "muster/base/result.hpp"

namespace muster::grid::ice {

/// Opens the adapter `Ice.Admin` if the operator has set `Ice.Admin.Endpoints`. A `shutdown` request to its `Process`
/// facet calls `on_shutdown`. This replaces Ice's built-in `Process` facet, which would shut down only the communicator
/// and leave the process running.
///
/// The communicator must have been made with `Ice.Admin.DelayCreation`. `on_shutdown` is called on the adapter's
/// thread, perhaps more than once, and must not block. If the adapter cannot be opened, the error is `unavailable`, and
/// its message names `Ice.Admin.Endpoints`.
[[nodiscard]] result<void> open_process_administration(const Ice::CommunicatorPtr& communicator,
                                                       std::function<void()> on_shutdown);

/// Serves the communicator's administrative facets only within this process, and returns a proxy for the object that
/// has them. That object's `Process::shutdown` does nothing. So if you forward an administrator's `shutdown` request to
/// the object, make the process exit yourself after you have sent the reply.
[[nodiscard]] std::shared_ptr<Ice::ObjectPrx> serve_facets_locally(const Ice::CommunicatorPtr& communicator);

}  // namespace muster::grid::ice
