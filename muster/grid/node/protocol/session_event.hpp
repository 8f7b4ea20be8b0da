#pragma once

#include <cstdint>
#include <string>
#include "muster/base/bytes.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::node_protocol {

/// What an agent, or a replica's part for agents, learns about the session in which its `agent_data` travels.
struct session_event {
  enum class kind : std::uint8_t {
    opened,      ///< only at the node
    data,        ///< `content` has arrived
    pinged,      ///< only at the node
    silent,      ///< only at the replica: the node has missed its pings
    responsive,  ///< only at the replica: a silent node is heard again
    closed,
  };

  kind what{};
  link_id link{};      ///< at a replica, it is set only with `data`
  std::string peer{};  ///< the name of the other side; at a node, it is set only with `opened`
  bytes content{};
  std::uint32_t version{0};  ///< of the session's protocol; it is set only with `opened`
};

}  // namespace muster::node_protocol
