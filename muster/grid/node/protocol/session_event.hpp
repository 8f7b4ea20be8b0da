#pragma once

#include <cstdint>
#include <string>
#include "muster/base/bytes.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::node_protocol {

/// A replica pings once a second. If it is cut off, it calls all agents silent after three seconds. A node must have
/// called it silent by then.
inline constexpr duration replica_silence_max = std::chrono::milliseconds{2800};

/// What an agent, or a replica's part for agents, learns about the session in which its `agent_data` travels.
struct session_event {
  enum class kind : std::uint8_t {
    opened,      ///< only at the node
    data,        ///< `content` has arrived
    silent,      ///< the other side has missed its pings
    responsive,  ///< a silent one is heard again
    outdated,    ///< only at the node: the replica lacks changes that the node has seen
    believed,    ///< only at the node: an outdated replica lacks none any more
    closed,
  };

  kind what{};
  link_id link{};      ///< at a replica, it is set only with `data`
  std::string peer{};  ///< the name of the other side; at a node, it is set only with `opened`
  bytes content{};
  std::uint32_t version{0};  ///< of the session's protocol; it is set only with `opened`, and at a replica with `data`
};

}  // namespace muster::node_protocol
