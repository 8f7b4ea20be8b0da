#pragma once

#include <string_view>

#include <Ice/Communicator.h>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::ice {

/// Makes the communicator for a short-lived client, such as a command-line tool. The communicator loads the TLS plug-in
/// if `properties` configure TLS, or if the proxy string `locator` has a TLS endpoint. It does not retry failed
/// requests unless Ice.RetryIntervals is set. It opens no object adapters, so `properties` may be the configuration of
/// a registry replica. Fails with `invalid_argument` and a one-line reason if Ice refuses the properties.
[[nodiscard]] result<Ice::CommunicatorPtr> make_client_communicator(config::property_map properties,
                                                                    std::string_view locator);

}  // namespace muster::ice
