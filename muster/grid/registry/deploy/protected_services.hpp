#pragma once

#include <set>
#include <string>
#include <vector>

#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/rollout/disruption.hpp"

namespace muster::grid::registry {

/// The replica groups and the deployed services to which these servers belong, with the state of each instance.
[[nodiscard]] std::vector<rollout::protected_service> protected_services_of(const published_state& state,
                                                                            const std::set<std::string>& servers);

/// The names of the replica groups and deployed services in which the application has a server, in lower case.
[[nodiscard]] std::set<std::string> protected_names_in(const catalog::descriptor::contents& application);

}  // namespace muster::grid::registry
