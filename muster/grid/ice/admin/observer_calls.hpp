#pragma once

#include <exception>
#include <functional>
#include <memory>

#include <Ice/Ice.h>

#include "muster/grid/deployment/observation/notification.hpp"

namespace muster::grid::ice {

/// Sends `notification` to an IceGrid observer; for example, a `node_up` becomes a call to `nodeUp`. This
/// function never waits for the observer, but it may be slow for an `initial_state`, because it converts all of that
/// state to Ice's types. Exactly one of the two callbacks is called.
void call_observer(const std::shared_ptr<Ice::ObjectPrx>& observer,
                   const deployment::observation::notification& notification, const std::function<void()>& on_returned,
                   const std::function<void(std::exception_ptr)>& on_failed);

}  // namespace muster::grid::ice
