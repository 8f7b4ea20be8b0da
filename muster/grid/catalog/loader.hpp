#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/catalog/row.hpp"
#include "muster/grid/catalog/row_codec.hpp"
#include "muster/grid/catalog/state.hpp"

namespace muster::grid::catalog {

/// Rebuilds a `state` from its database rows, which may come in any order. A replica loads its database this way when
/// it starts, and a slave loads the master's snapshot this way.
class loader {
 public:
  /// Adds one database row. Fails with `corrupt` for an invalid row, and with `incompatible` for an unknown table or
  /// version. The message names the row's table and key. The loader is unusable after an error.
  [[nodiscard]] result<void> add(std::uint8_t table, std::uint64_t key, byte_view value);

  /// Returns the state of all added rows and leaves the loader empty. Fails with `corrupt` if two applications have the
  /// same name. An application that is invalid, or uses ids that are taken, is loaded with a list of its problems.
  [[nodiscard]] result<state> finish();

 private:
  [[nodiscard]] result<void> add_to(table target, std::uint64_t key, byte_view value);

  state state_;
  std::vector<std::pair<std::uint64_t, application_row>> applications_;
  std::map<std::uint64_t, std::shared_ptr<const rollout>> rollouts_;
  std::map<std::uint64_t, version_history> histories_;  ///< keyed by the application's row key, like `rollouts_`
};

}  // namespace muster::grid::catalog
