#pragma once

#include <vector>
#include "muster/base/event.hpp"
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/daemon/settings/agent_settings.hpp"

namespace muster::grid::agent {

/// Reads the services and checks that the files `*.json` and `*.hcl` in the agent's definition directory define. The
/// services come first, because a check may belong to a service of another file. An error names its file. `log` gets
/// the warnings.
///
/// The files are validated without regard to what callers have registered. So files that once let the agent start
/// cannot prevent a later start.
[[nodiscard]] result<std::vector<catalog::service_edit>> read_definition_folder(const daemon::agent_settings& settings,
                                                                                event_log* log = nullptr);

}  // namespace muster::grid::agent
