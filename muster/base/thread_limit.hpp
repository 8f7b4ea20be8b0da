#pragma once

#include <string_view>

namespace muster {

/// Ends each error about a thread that cannot start, whether it is Muster's or Ice's. Linux does not say which of the
/// limits was reached.
inline constexpr std::string_view thread_limit_advice =
    "raise the limit on threads: ulimit -u, systemd's TasksMax, or the container's pids.max";

}  // namespace muster
