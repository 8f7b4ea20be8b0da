#pragma once

#include "muster/grid/daemon/http/http_server.hpp"

namespace muster::apps {

/// Returns the routes that serve the web console's static files under /ui/. They hold no data of the grid, so they need
/// no login.
[[nodiscard]] grid::daemon::http_routes console_pages();

}  // namespace muster::apps
