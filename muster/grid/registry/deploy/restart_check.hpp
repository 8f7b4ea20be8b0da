#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/change.hpp"
#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/registry/deploy/update_policy.hpp"
#include "muster/grid/registry/state/published_state.hpp"

namespace muster::grid::registry {

/// Fails with `conflict` if `change` would stop servers of `application`; the error message names them. `change` must
/// be a sync or an update of that application. Also returns the errors of `catalog::apply`.
///
/// As in Ice 3.7, a change that needs a restart of a server is refused even if that server is inactive. A server may
/// be removed only if its node is connected and does not run it.
[[nodiscard]] result<void> check_no_restart(const published_state& state, std::string_view application,
                                            const catalog::change& change);

/// The servers that must restart after a change, so that all of them use their properties. This includes unchanged
/// servers that are still outdated.
[[nodiscard]] std::vector<std::string> servers_to_restart(const published_state& state,
                                                          const catalog::descriptor::difference& servers);

/// Implements `restarts::staggered`. If a sync to `target` would restart several running members of one replica group
/// or deployed service, returns the policy of a rolling update. Returns any other `policy` as it is, and also that of a
/// sync which ends a rollout.
[[nodiscard]] update_policy with_staggered_restarts(const published_state& state,
                                                    const IceGrid::ApplicationDescriptor& target, update_policy policy);

}  // namespace muster::grid::registry
