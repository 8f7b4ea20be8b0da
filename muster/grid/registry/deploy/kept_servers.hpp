#pragma once

#include <string>

#include "muster/base/result.hpp"
#include "muster/grid/registry/state/published_state.hpp"

/// Protects the servers that nodes keep running although the database lacks their application, as after all replicas
/// were rebuilt. The nodes stop or restart those servers all at once when the application is added again.
namespace muster::grid::registry {

/// Whether nodes still run servers of this application although the database does not contain it.
[[nodiscard]] bool is_only_kept(const published_state& state, const std::string& application);

/// Checks that adding the application does not stop all running instances of one of its services; otherwise fails with
/// `conflict`. With `accepts_outage`, it fails only if the service would stay down, because no node can run its new
/// servers.
[[nodiscard]] result<void> check_spares_kept_servers(const published_state& state,
                                                     const IceGrid::ApplicationDescriptor& added, bool accepts_outage);

}  // namespace muster::grid::registry
