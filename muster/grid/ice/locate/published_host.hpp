#pragma once

#include <string>

#include <Ice/ObjectAdapter.h>

#include "muster/base/result.hpp"

namespace muster::ice {

/// Makes the adapter publish its `PublishedHost`, as Ice 3.8 does. Without that property, a TLS endpoint publishes
/// `host_name` if the certificate has that name but not the endpoint's address, because a peer that checks names would
/// refuse the address. `PublishedEndpoints` wins over both.
[[nodiscard]] result<void> publish_host(Ice::ObjectAdapter& adapter, const std::string& host_name);

}  // namespace muster::ice
