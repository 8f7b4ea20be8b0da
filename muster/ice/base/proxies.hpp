#pragma once

#include <memory>

#include <Ice/Ice.h>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"

namespace muster::ice {

/// Decodes `encoded`, which must be exactly one well-formed proxy in Ice's encoding 1.1. Returns null for the null
/// proxy. Ice may refuse even a well-formed proxy, for example one that names a later version of the protocol. The
/// function then fails with `corrupt`.
[[nodiscard]] result<std::shared_ptr<Ice::ObjectPrx>> to_proxy(const Ice::CommunicatorPtr& communicator,
                                                               byte_view encoded);

[[nodiscard]] bool is_secure(const Ice::EndpointPtr& endpoint);
/// The proxy without its insecure endpoints. The result may have no endpoints at all.
[[nodiscard]] std::shared_ptr<Ice::ObjectPrx> with_secure_endpoints_only(const std::shared_ptr<Ice::ObjectPrx>& proxy);

}  // namespace muster::ice
