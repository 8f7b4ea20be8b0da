#pragma once

#include <optional>
#include <string>
#include <vector>

#include "muster/base/event.hpp"
#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/node/protocol/known_grid.hpp"

namespace muster::grid::node {

/// The state that a starting node recovers from its files.
struct recovered_state {
  /// The grid to which the node belongs. Nullopt if the node is new, if the file is corrupt, or if the operator has
  /// pointed the node at another grid.
  std::optional<protocol::known_grid> grid{};
  /// The stored grid, if none of the node's configured addresses belongs to it. Its file stays until the node has
  /// joined a grid, so that a mistyped address can be corrected.
  std::optional<protocol::known_grid> former_grid{};
  std::vector<catalog::descriptor::server_plan>
      plans{};                   ///< empty unless the stored plans belong to one of these grids
  trust::revocations revoked{};  ///< The revoked certificates. `recall` leaves this empty for its caller to fill in.
  std::vector<event> events{};
};

/// Decodes the files in which the node stored its grid and its servers' plans. `configured` lists the addresses of the
/// node's locator. Fails after an I/O error in the grid file, because a node that forgot its grid would join any other
/// grid, and stop its servers.
[[nodiscard]] result<recovered_state> recall(const result<bytes>& grid_file, const result<bytes>& plans_file,
                                             const std::vector<std::string>& configured);

}  // namespace muster::grid::node
