#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "muster/base/error.hpp"
#include "muster/grid/node/protocol/inspection.hpp"

namespace muster::grid::deployment {

enum class failure_origin : std::uint8_t {
  node,         ///< the node has answered with this error
  unreachable,  ///< the node has no session, has lost it, or has not answered in time
  replica,      ///< this replica is stopping or has too many requests; another replica may succeed
};

struct request_failure {
  failure_origin origin{};
  error cause{};
};

/// The outcome of any request to a node. The value is `std::monostate` unless the request reads a file or calls an
/// admin facet.
using request_outcome = std::expected<node::protocol::inspection_result, request_failure>;

/// How the nodes have carried out a change of applications. A node that was already down is in neither list: it gets
/// its servers when it connects.
struct rollout_outcome {
  std::vector<std::string> failures{};     ///< a message for each server that could not be installed or updated
  std::vector<std::string> unconfirmed{};  ///< the names of nodes that disconnected or did not answer in time
  bool has_kept_data{false};               ///< the data of removed servers and services was not deleted
};

}  // namespace muster::grid::deployment
