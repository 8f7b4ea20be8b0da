#pragma once

#include <string_view>

#include <Ice/Communicator.h>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::ice {

/// Makes the communicator of a program that sends a few requests to a grid and ends. It loads the plug-in for TLS if a
/// property or an endpoint of `locator` needs it. It does not repeat failed requests unless Ice.RetryIntervals is set.
/// You may pass the configuration of a replica as `properties`: the communicator opens none of the adapters in it. If
/// Ice refuses the properties, the function fails with `invalid_argument` and a one-line reason.
[[nodiscard]] result<Ice::CommunicatorPtr> make_client_communicator(config::property_map properties,
                                                                    std::string_view locator);

}  // namespace muster::ice
