#pragma once

#include "muster/grid/agent/agent_driver.hpp"
#include "muster/grid/front_end/dns/server/dns_door.hpp"

namespace muster::agent_runtime {

/// An agent behind a `dns_door`. A query for a service that the agent does not follow yet waits for it.
[[nodiscard]] dns::dns_door::ports dns_backend_of(agent_driver& agent);

}  // namespace muster::agent_runtime
