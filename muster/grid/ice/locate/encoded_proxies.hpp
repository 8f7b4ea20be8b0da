#pragma once

#include <memory>

#include <Ice/Ice.h>

#include "muster/grid/catalog/encoded_proxy.hpp"

namespace muster::grid::ice {

/// Encodes a proxy. An `Ice::ObjectPrx` is tied to a communicator, so code that does not use Ice's run time holds
/// proxies in this encoded form.
[[nodiscard]] catalog::encoded_proxy to_encoded(const std::shared_ptr<Ice::ObjectPrx>& proxy);

/// A direct proxy with the published endpoints of an adapter. Its identity is a placeholder, which callers replace to
/// get the proxy of a well-known object. Returns the null proxy if `adapter` is null.
[[nodiscard]] catalog::encoded_proxy published_endpoints(const Ice::ObjectAdapterPtr& adapter);

}  // namespace muster::grid::ice
