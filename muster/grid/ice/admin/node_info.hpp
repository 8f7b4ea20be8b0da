#pragma once

#include <IceGrid/Admin.h>

#include "muster/grid/node/protocol/messages.hpp"

namespace muster::grid::ice {

[[nodiscard]] inline IceGrid::ServerState to_slice(node::protocol::server_state state) noexcept {
  static_assert(static_cast<int>(node::protocol::server_state::destroyed) ==
                static_cast<int>(IceGrid::ServerState::Destroyed));
  return static_cast<IceGrid::ServerState>(state);
}

[[nodiscard]] inline IceGrid::NodeInfo to_slice(const catalog::descriptor::node_facts& facts) {
  return {facts.name,    facts.os,      facts.hostname,   facts.release,
          facts.version, facts.machine, facts.processors, facts.data_directory};
}

}  // namespace muster::grid::ice
