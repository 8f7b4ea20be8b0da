#pragma once

#include <string_view>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/change.hpp"
#include "muster/grid/registry/state/published_state.hpp"

namespace muster::registry {

/// Fails with `conflict` if `change` would stop servers of `application`; the error message names them. `change` must
/// be a sync or an update of that application. Also returns the errors of `catalog::apply`.
///
/// As in Ice 3.7, a change that needs a restart of a server is refused even if that server is inactive. A server may
/// be removed only if its node is connected and does not run it.
[[nodiscard]] result<void> check_no_restart(const published_state& state, std::string_view application,
                                            const catalog::change& change);

}  // namespace muster::registry
