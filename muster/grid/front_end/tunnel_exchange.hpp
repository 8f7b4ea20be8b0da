#pragma once

#include <memory>
#include "muster/grid/daemon/http/http_exchange.hpp"
#include "muster/grid/registry/agent_registry.hpp"

namespace muster::front_end {

/// Makes a request that an agent has passed on look like one of this replica's own HTTP server. The agent counts as a
/// proxy, because nothing proves the address that it names.
[[nodiscard]] std::shared_ptr<os::http_exchange> exchange_of(registry::agent_call call);

}  // namespace muster::front_end
