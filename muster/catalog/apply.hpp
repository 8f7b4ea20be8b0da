#pragma once

#include <cstdint>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/catalog/change.hpp"
#include "muster/catalog/row.hpp"
#include "muster/catalog/state.hpp"

namespace muster::catalog {

/// Judges `proposed` as a master does, applies it to `current` as change number `serial`, and appends its rows for the
/// store to `rows`. A failure leaves both unchanged. The outcome depends only on the arguments.
///
/// - `already_exists`: an object, adapter, group, server or application with this name exists. For `set_adapter` and
///   `unset_adapter`: an application deploys an adapter or replica group with this id.
/// - `not_found`: the object, adapter or application does not exist.
/// - `conflict`: the entry belongs to an application or is in use, so it may not be changed. For `set_adapter`: an
///   application deploys the replica group.
/// - `invalid_argument`: a name is missing, `descriptor::validate` refuses the descriptor, or a group is unknown.
///
/// The caller's exception carries the sentence of the error. Parts of `current` that no other state shares are changed
/// in place, so the second change of a batch copies nothing.
[[nodiscard]] result<void> apply(state& current, const change& proposed, std::uint64_t serial, std::vector<row>& rows);

/// Applies a change that a master of this or an earlier version has logged, with the same rows as there. An invalid or
/// clashing application is stored with its problems. Fails only if the change does not fit the stored rows.
[[nodiscard]] result<void> replay(state& current, const change& logged, std::uint64_t serial, std::vector<row>& rows);

/// Whether `proposed` would have no effect, for example because a server registers the same adapter again. Such a
/// change needs no serial and no commit.
[[nodiscard]] bool changes_nothing(const state& current, const change& proposed) noexcept;

}  // namespace muster::catalog
