#pragma once

#include <string>

#include <Ice/ObjectAdapter.h>

#include "muster/base/result.hpp"

namespace muster::grid::ice {

/// Sets the host in the adapter's published endpoints. The first rule that applies is used:
/// - If `PublishedEndpoints` or `Router` is set, nothing changes.
/// - If `PublishedHost` is set, that host is published, as in Ice 3.8.
/// - A TLS endpoint publishes `host_name` if the certificate contains that name but not the endpoint's address, because
///   a peer that checks names would reject the address.
[[nodiscard]] result<void> publish_host(Ice::ObjectAdapter& adapter, const std::string& host_name);

}  // namespace muster::grid::ice
