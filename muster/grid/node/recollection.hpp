#pragma once

#include <optional>
#include <string>
#include <vector>

#include "muster/base/event.hpp"
#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/node/protocol/known_grid.hpp"

namespace muster::grid_node {

/// The state that a starting node recovers from its files.
struct recollection {
  /// The grid to which the node belongs. Nullopt if the node is new, if the file is corrupt, or if the operator has
  /// pointed the node at another grid.
  std::optional<node_protocol::known_grid> grid{};
  std::vector<descriptor::server_plan> plans{};  ///< empty unless the stored plans belong to `grid`
  bool leaves_grid{false};                       ///< the node leaves its grid, so the caller must delete the grid file
  trust::revocations revoked{};  ///< The revoked certificates. `recall` leaves this empty for its caller to fill in.
  std::vector<event> events{};
};

/// Decodes the files in which the node stored its grid and its servers' plans. `configured` lists the addresses of the
/// node's locator. Fails after an I/O error in the grid file, because a node that forgot its grid would join any other
/// grid, and stop its servers.
[[nodiscard]] result<recollection> recall(const result<bytes>& grid_file, const result<bytes>& plans_file,
                                          const std::vector<std::string>& configured);

}  // namespace muster::grid_node
