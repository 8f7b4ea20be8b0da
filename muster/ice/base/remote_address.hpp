#pragma once

#include <string>

#include <Ice/Ice.h>

namespace muster::ice {

/// The other end of a connection as `host:port`, for logs. The connection may be null or closed.
[[nodiscard]] std::string remote_address(const Ice::ConnectionPtr& connection);

}  // namespace muster::ice
