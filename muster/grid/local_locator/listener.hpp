#pragma once

#include <filesystem>
#include "muster/base/event.hpp"
#include "muster/grid/daemon/passed_sockets.hpp"
#include "muster/grid/daemon/settings/host_port.hpp"

namespace muster::local_locator {

/// Listens at `wanted`. If that port is taken, it chooses another, and keeps using that one after a restart, because
/// running servers are configured with it. `file` holds the choice.
[[nodiscard]] result<net::listening_sockets> listen(const config::host_and_port& wanted,
                                                    const std::filesystem::path& file, os::passed_sockets& inherited,
                                                    event_log& log);

}  // namespace muster::local_locator
