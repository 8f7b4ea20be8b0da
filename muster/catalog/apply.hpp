#pragma once

#include <cstdint>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/catalog/change.hpp"
#include "muster/catalog/row.hpp"
#include "muster/catalog/state.hpp"

namespace muster::catalog {

/// Validates `proposed` as a master does and applies it to `current` as change number `serial`. Appends to `rows` the
/// rows that the store must write. A failure leaves `current` and `rows` unchanged. The outcome depends only on the
/// arguments.
///
/// - `already_exists`: an object, adapter, group, server or application with this name exists. For `set_adapter` and
///   `unset_adapter`: an application deploys an adapter or replica group with this id.
/// - `not_found`: the object, adapter or application does not exist.
/// - `conflict`: the entry belongs to an application or is in use, so it may not be changed. For `set_adapter`: an
///   application deploys the replica group.
/// - `invalid_argument`: a name is missing, `descriptor::validate` refuses the descriptor, or a group is unknown.
///
/// The error's message becomes the reason in the exception that the remote caller gets. Parts of `current` that no
/// other state shares are changed in place. A shared part is copied first, so a batch of changes copies each part at
/// most once.
[[nodiscard]] result<void> apply(state& current, const change& proposed, std::uint64_t serial, std::vector<row>& rows);

/// Applies a change that a master of this or an earlier version has logged, and produces the same rows as that master.
/// Unlike `apply`, it accepts an application that is invalid or whose names are taken, and stores it with a list of its
/// problems. Fails only if the change contradicts the content of `current`.
[[nodiscard]] result<void> replay(state& current, const change& logged, std::uint64_t serial, std::vector<row>& rows);

/// Whether `proposed` would have no effect, for example because a server registers the same adapter again. Such a
/// change needs no serial and no commit.
[[nodiscard]] bool changes_nothing(const state& current, const change& proposed) noexcept;

}  // namespace muster::catalog
