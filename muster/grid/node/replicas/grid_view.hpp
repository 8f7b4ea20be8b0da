#pragma once

#include <algorithm>
#include <vector>

#include "muster/grid/node/protocol/messages.hpp"

namespace muster::grid::node {

/// A replica with which the machine has a session.
struct replica_contact {
  protocol::replica_address address;
  bool is_silent{false};  ///< the replica has sent nothing for `replica_silence_max`
  /// The replica lacks changes that this machine has seen, and that another replica may still have.
  bool is_stale{false};

  friend bool operator==(const replica_contact&, const replica_contact&) = default;
};

/// A machine's view of its grid's replicas. The node builds it, and the agent and the local locator read it.
struct grid_view {
  uuid database{};  ///< the id of the grid's database; none until the machine first connects to a replica
  std::vector<replica_contact> replicas{};
  std::size_t known_replicas{0};        ///< the number of known replicas, including those without a session
  std::vector<std::string> failures{};  ///< why no session could be opened; empty while there is one

  /// Whether at least one replica responds, and all responding replicas are stale. In that case the machine has newer
  /// information about its own servers than the replicas do.
  [[nodiscard]] bool hears_only_stale() const {
    const auto hears = [this](bool is_stale) {
      return std::ranges::any_of(replicas, [=](const auto& one) { return !one.is_silent && one.is_stale == is_stale; });
    };
    return hears(/*is_stale=*/true) && !hears(/*is_stale=*/false);
  }

  friend bool operator==(const grid_view&, const grid_view&) = default;
};

}  // namespace muster::grid::node
