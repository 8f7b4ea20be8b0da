#pragma once

#include <memory>

#include <Ice/Ice.h>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"

namespace muster::ice {

/// Decodes a proxy of encoding 1.1. Null for the null proxy. `encoded` must be exactly one well-formed proxy. Fails
/// with `corrupt` if the Ice run time still refuses the proxy, for example because the proxy names a later version of
/// the protocol.
[[nodiscard]] result<std::shared_ptr<Ice::ObjectPrx>> to_proxy(const Ice::CommunicatorPtr& communicator,
                                                               byte_view encoded);

[[nodiscard]] bool is_secure(const Ice::EndpointPtr& endpoint);
/// The proxy without its insecure endpoints. It may have no endpoint left.
[[nodiscard]] std::shared_ptr<Ice::ObjectPrx> with_secure_endpoints_only(const std::shared_ptr<Ice::ObjectPrx>& proxy);

}  // namespace muster::ice
