#pragma once

#include "muster/grid/daemon/http/http_server.hpp"

namespace muster::apps {

/// The files of the console below /ui/. They hold no data of the grid, so they need no login.
[[nodiscard]] os::http_routes console_pages();

}  // namespace muster::apps
