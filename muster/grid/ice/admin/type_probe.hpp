#pragma once

#include <functional>
#include <memory>
#include <string>

#include <Ice/Ice.h>

#include "muster/base/result.hpp"

namespace muster::grid::ice {

/// Asks an object for its most derived type (`ice_id`), which `Admin::addObject` stores with the object. Does not
/// block. `done` is called once, within `timeout_ms`, on one of Ice's threads. If Ice cannot begin the request, `done`
/// is called before this function returns.
void probe_type(std::shared_ptr<Ice::ObjectPrx> object, const std::shared_ptr<Ice::LocatorPrx>& locator, int timeout_ms,
                std::function<void(result<std::string> type)> done);

}  // namespace muster::grid::ice
