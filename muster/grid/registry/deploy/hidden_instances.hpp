#pragma once

#include <optional>
#include <string>

#include "muster/grid/registry/state/published_state.hpp"

/// A deployed service reserves its name and its ids, and so hides the instances that have registered under them.
namespace muster::grid::registry {

/// Returns a sentence that names the passing registered instances that a deployment of `application` would hide, if
/// there are any.
[[nodiscard]] std::optional<std::string> describe_hiding(const published_state& state,
                                                         const catalog::descriptor::contents& application);

/// Fails with `conflict` if the deployment would hide such instances, unless `accepts_outage`.
[[nodiscard]] result<void> check_hides_nothing(const published_state& state,
                                               const IceGrid::ApplicationDescriptor& application, bool accepts_outage);

}  // namespace muster::grid::registry
