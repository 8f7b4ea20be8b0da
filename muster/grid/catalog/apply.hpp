#pragma once

#include <cstdint>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/change.hpp"
#include "muster/grid/catalog/row.hpp"
#include "muster/grid/catalog/state.hpp"

namespace muster::grid::catalog {

/// Validates `proposed` and applies it to `current` as change number `serial`. Appends to `rows` the rows to write to
/// the database. The outcome depends only on the arguments. Parts of `current` that no other state shares are changed
/// in place. A shared part is copied first, so a batch of changes copies each part at most once.
///
/// A failure leaves `current` and `rows` unchanged. The remote caller gets the error's message in an exception.
/// - `already_exists`: an object, adapter, group, server or application with this name exists. For `set_adapter` and
///   `unset_adapter`: an application deploys an adapter or replica group with this id.
/// - `not_found`: the object, adapter or application does not exist.
/// - `conflict`: an application deploys the object, adapter or replica group that the change names, or the change would
///   remove a replica group that another application uses. For `update_application`: a rollout is unfinished.
/// - `invalid_argument`: a name is missing, `descriptor::validate` refuses the descriptor, or a group is unknown.
///
/// Changes of services, tokens and rollouts fail for further reasons, for example with `limit_exceeded`.
[[nodiscard]] result<void> apply(state& current, const change& proposed, std::uint64_t serial, std::vector<row>& rows);

/// Applies a change from the replication log, and produces the same rows as the master that logged it. That master may
/// have run an earlier version of Muster, with fewer checks. So `replay` accepts an application that is invalid or
/// whose names are taken, and stores it with a list of its problems. Fails only if the change contradicts `current`.
[[nodiscard]] result<void> replay(state& current, const change& logged, std::uint64_t serial, std::vector<row>& rows);

/// Whether `proposed` would have no effect, for example because a server registers the same adapter again. Such a
/// change needs no serial number and no commit.
[[nodiscard]] bool changes_nothing(const state& current, const change& proposed) noexcept;

}  // namespace muster::grid::catalog
