#pragma once

#include <string_view>

#include "muster/base/result.hpp"
#include "muster/catalog/change.hpp"
#include "muster/registry/published_state.hpp"

namespace muster::registry {

/// Checks that `change`, a sync or update of `application`, stops none of its servers. Otherwise it fails with
/// `conflict`, and the message names those servers. Other errors are those of `catalog::apply`.
///
/// As in Ice 3.7, a change that needs a restart is refused even for an inactive server, and a server may be removed
/// only if its node reports it as stopped.
[[nodiscard]] result<void> check_no_restart(const published_state& state, std::string_view application,
                                            const catalog::change& change);

}  // namespace muster::registry
