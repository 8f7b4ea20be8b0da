#pragma once

#include <memory>

#include "muster/net/transport_options.hpp"

namespace muster::ice {

/// Wraps Muster's own transport, so that the node can also reach members that listen on WebSocket (ws or wss). The node
/// cannot know in advance whether such members exist. So Ice's transport starts when the first such address is used,
/// which takes a few milliseconds. `log` must outlive the result.
[[nodiscard]] std::shared_ptr<cluster::transport> with_websocket_detour(std::shared_ptr<cluster::transport> own,
                                                                        net::transport_options options, event_log& log);

}  // namespace muster::ice
