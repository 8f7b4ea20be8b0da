#pragma once

#include <memory>
#include "muster/grid/daemon/http/http_exchange.hpp"
#include "muster/grid/registry/services/agent_registry.hpp"

namespace muster::grid::front_end {

/// Wraps a request that an agent has forwarded, so that it looks like a request to this replica's own HTTP server. It
/// is marked as proxied, because the client address that the agent reports cannot be verified.
[[nodiscard]] std::shared_ptr<daemon::http_exchange> exchange_of(registry::agent_call call);

}  // namespace muster::grid::front_end
