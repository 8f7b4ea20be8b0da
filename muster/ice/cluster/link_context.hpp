#pragma once

#include "muster/net/link_context.hpp"

/// Aliases for programs that were written for release 0.1.0.
namespace muster::ice {

using net::link_context;
using net::receiver_gate;

}  // namespace muster::ice
