#pragma once

#include <exception>
#include <functional>
#include <memory>

#include <Ice/Ice.h>

#include "muster/observation/notification.hpp"

namespace muster::ice {

/// Starts the operation of IceGrid's observer interfaces that stands for a notification. It may take a while to convert
/// a first picture, but it never waits for the observer. One of the two callbacks runs once.
void call_observer(const std::shared_ptr<Ice::ObjectPrx>& observer, const observation::notification& notification,
                   const std::function<void()>& on_returned, const std::function<void(std::exception_ptr)>& on_failed);

}  // namespace muster::ice
