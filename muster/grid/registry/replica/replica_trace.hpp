#pragma once

#include <optional>
#include <string_view>

#include "muster/base/event.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::grid::registry {

/// The direction of a message between replicas, seen from this one.
enum class message_direction { sent, received };

/// Returns the log line for a message, or nothing if `level` (`IceGrid.Registry.Trace.Replica`) is too low to show it.
/// Level 2 shows messages that open, refuse and end the session between a slave and its master. Level 3 adds
/// keep-alives (an `append` without changes) and all acknowledgements. Regardless of `level`, the replica also logs
/// when a session opens or is lost.
[[nodiscard]] std::optional<event> trace_of(const replication::message& message, message_direction direction,
                                            replication::peer_id peer, int level);

}  // namespace muster::grid::registry
