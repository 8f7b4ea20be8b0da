#pragma once

#include "muster/net/cluster_address.hpp"

/// The names of release 0.1.0.
namespace muster::ice {

using net::cluster_address;
using net::format_endpoint;
using net::parse_cluster_address;

}  // namespace muster::ice
