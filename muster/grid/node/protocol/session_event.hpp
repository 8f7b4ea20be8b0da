#pragma once

#include <cstdint>
#include <string>
#include "muster/base/bytes.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::grid::node::protocol {

/// How long a replica may send nothing before a node counts it as silent. A replica pings once a second. A partitioned
/// replica marks all agents as silent after three seconds, and the node must have stopped trusting it by then.
inline constexpr duration replica_silence_max = std::chrono::milliseconds{2800};

/// An event of the session between an agent and a replica. It goes to the agent, or to the replica's code for agents.
struct session_event {
  enum class kind : std::uint8_t {
    opened,      ///< the session has opened; reported only at the node
    data,        ///< `content` has arrived
    silent,      ///< the other side has missed its pings
    responsive,  ///< the other side responds again after a silence
    stale,       ///< only at the node: the replica lacks changes that the node has seen
    believed,    ///< only at the node: a stale replica has caught up
    closed,
  };

  kind what{};
  link_id link{};      ///< the session's connection; at a replica, set only for a `data` event
  std::string peer{};  ///< the name of the other side; at a node, it is set only with `opened`
  bytes content{};
};

}  // namespace muster::grid::node::protocol
