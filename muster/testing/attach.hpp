#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "muster/cluster/node.hpp"
#include "muster/cluster/test_transport.hpp"
#include "muster/message/inbound.hpp"

namespace muster::sim {

/// Returns the `attachment` with which `cluster::join` starts a node at this address, at the virtual time `now`.
[[nodiscard]] inline cluster::attachment attach(cluster::testing::memory_network& network, const std::string& address,
                                                instant now, std::uint64_t seed) {
  const auto since_start = std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch());
  const auto make_transport = [&network, address] { return network.make_transport(address); };
  return {.over = make_transport(),
          .codecs = message::inbound_messages(),
          .wall_clock_ms = 1'000'000 + static_cast<std::uint64_t>(since_start.count()),
          .seed = seed,
          .make_transport = make_transport};
}

}  // namespace muster::sim
