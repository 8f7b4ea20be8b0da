#pragma once

#include <filesystem>
#include "muster/base/event.hpp"
#include "muster/grid/daemon/passed_sockets.hpp"
#include "muster/grid/daemon/settings/host_port.hpp"

namespace muster::grid::local_locator {

/// Listens at `wanted`. If that port is taken, it chooses another, and keeps using that one after a restart, because
/// running servers are configured with it. `file` holds the choice.
[[nodiscard]] result<net::listening_sockets> listen(const daemon::host_and_port& wanted,
                                                    const std::filesystem::path& file,
                                                    daemon::passed_sockets& inherited, event_log& log);

}  // namespace muster::grid::local_locator
