#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "muster/base/uuid.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::node_protocol {

struct known_history {
  std::vector<term_start> terms{};
  std::uint64_t serial{0};

  friend bool operator==(const known_history&, const known_history&) = default;
};

/// The grid to which a node belongs, as the node stores it. The order of the members is the stored format.
struct known_grid {
  std::uint32_t format{1};
  uuid database{};
  std::vector<std::string> configured{};  ///< "HOST:PORT" for each endpoint of the node's `Ice.Default.Locator`
  std::vector<member> replicas{};
  known_history history{};  ///< the furthest that the node's sources have shown

  friend bool operator==(const known_grid&, const known_grid&) = default;
};

}  // namespace muster::node_protocol
