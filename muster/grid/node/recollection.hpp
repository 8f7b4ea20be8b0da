#pragma once

#include <optional>
#include <string>
#include <vector>

#include "muster/base/event.hpp"
#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/node/protocol/known_grid.hpp"

namespace muster::grid_node {

/// What a starting node believes of its files.
struct recollection {
  /// Nothing if the node is new, if the file is damaged, or if the operator has pointed the node at another grid.
  std::optional<node_protocol::known_grid> grid{};
  std::vector<descriptor::server_plan> plans{};  ///< only those of `grid`
  bool leaves_grid{false};                       ///< the driver must delete the grid's file
  trust::revocations revoked{};                  ///< the driver fills it in
  std::vector<event> events{};
};

/// The files are the last contents of `store_grid` and `store_plans`. For `configured`, see `known_grid::configured`.
/// Fails if the system has failed to read the grid: a node that forgets it follows any other, and stops its servers.
[[nodiscard]] result<recollection> recall(const result<bytes>& grid_file, const result<bytes>& plans_file,
                                          const std::vector<std::string>& configured);

}  // namespace muster::grid_node
