#pragma once

#include <memory>

#include "muster/net/transport_options.hpp"

namespace muster::ice {

/// Wraps Muster's own transport, so that its node also reaches members that listen with ws or wss. The node's settings
/// do not tell whether there are any. So Ice's transport is started when the first such address is used, which takes a
/// few milliseconds. `log` must outlive the result.
[[nodiscard]] std::shared_ptr<cluster::transport> with_websocket_detour(std::shared_ptr<cluster::transport> own,
                                                                        net::transport_options options, event_log& log);

}  // namespace muster::ice
