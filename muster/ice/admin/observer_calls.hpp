#pragma once

#include <exception>
#include <functional>
#include <memory>

#include <Ice/Ice.h>

#include "muster/observation/notification.hpp"

namespace muster::ice {

/// Starts to send a notification to an IceGrid observer, by the matching call. Converting an `initial_state` (the whole
/// state, which a new observer gets first) to Ice's types may take a while, but this function never waits for the
/// observer. Exactly one of the two callbacks is called.
void call_observer(const std::shared_ptr<Ice::ObjectPrx>& observer, const observation::notification& notification,
                   const std::function<void()>& on_returned, const std::function<void(std::exception_ptr)>& on_failed);

}  // namespace muster::ice
