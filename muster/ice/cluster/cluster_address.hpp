#pragma once

#include "muster/net/cluster_address.hpp"

/// Aliases for programs that were written for release 0.1.0.
namespace muster::ice {

using net::cluster_address;
using net::format_endpoint;
using net::parse_cluster_address;

}  // namespace muster::ice
