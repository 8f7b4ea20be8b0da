#pragma once

#include <algorithm>
#include <vector>

#include "muster/grid/node/protocol/messages.hpp"

namespace muster::grid_node {

/// A replica with which the machine has a session.
struct replica_contact {
  node_protocol::replica_address address;
  bool is_silent{false};    ///< for `replica_silence_max`
  bool is_outdated{false};  ///< it lacks changes that the machine has seen, and that may still exist elsewhere

  friend bool operator==(const replica_contact&, const replica_contact&) = default;
};

/// A machine's picture of its grid. Only its node makes one, and the agent and the local locator go by it.
struct grid_view {
  uuid database{};  ///< none until the machine has met its first replica
  std::vector<replica_contact> replicas{};
  std::size_t known_replicas{0};  ///< with or without a session

  /// The machine hears replicas, but knows its own servers better than any of them.
  [[nodiscard]] bool hears_only_outdated() const {
    const auto hears = [this](bool is_outdated) {
      return std::ranges::any_of(replicas,
                                 [=](const auto& one) { return !one.is_silent && one.is_outdated == is_outdated; });
    };
    return hears(/*is_outdated=*/true) && !hears(/*is_outdated=*/false);
  }

  friend bool operator==(const grid_view&, const grid_view&) = default;
};

}  // namespace muster::grid_node
