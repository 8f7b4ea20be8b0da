#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/uuid.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::grid::node::protocol {

/// When the node's servers have last changed.
struct server_history {
  /// For each server, the database's serial at which the node last received a changed plan for it.
  std::map<std::string, std::uint64_t> changed_at{};
  /// Maps a server's id to its application, if the node keeps a version of the server that the current master lacks.
  std::map<std::string, std::string> kept{};

  friend bool operator==(const server_history&, const server_history&) = default;
};

/// The facts that a node remembers about a server, even if it does not store the plan.
struct server_record {
  std::uint64_t fingerprint{0};  ///< a hash of the server's plan
  server_names names{};

  friend bool operator==(const server_record&, const server_record&) = default;
};

/// The fields that release 0.6.0 added to `known_grid`. They are not stored if they are empty, or if there is no
/// `server_history`.
struct grid_details {
  std::map<std::string, server_record> servers{};
  std::uint64_t listing_term{0};              ///< the term of the master that sent the last `member_list`
  std::vector<std::string> unmet_replicas{};  ///< known replicas that the master of `listing_term` has never listed

  friend bool operator==(const grid_details&, const grid_details&) = default;
};

/// The grid to which a node belongs, as the node stores it. The order of the members is the stored format.
struct known_grid {
  std::uint32_t format{1};
  uuid database{};
  std::vector<std::string> configured{};  ///< "HOST:PORT" for each endpoint of the node's `Ice.Default.Locator`
  std::vector<member> replicas{};
  known_history history{};  ///< the latest history from a replica that assigns this node's servers
  /// Nullopt until a replica first assigns the node's servers. Release 0.4.0 does not store this field.
  std::optional<server_history> servers{};
  grid_details details{};

  friend bool operator==(const known_grid&, const known_grid&) = default;
};

}  // namespace muster::grid::node::protocol
