#pragma once

#include "muster/base/event.hpp"

namespace muster {

/// The default log: it writes warnings and errors to standard error, one line each, with the time in UTC. A process has
/// one instance, which is never destroyed.
[[nodiscard]] event_log& standard_error_log() noexcept;
/// Like the default log, but writes all events from the level `lowest` on.
[[nodiscard]] event_log& standard_error_log(severity lowest) noexcept;

}  // namespace muster
