#pragma once

#include "muster/base/event.hpp"
#include "muster/grid/catalog/state.hpp"

namespace muster::grid::registry {

/// Logs each problem (invalid part) of a stored application once, as `application_invalid`. A master refuses an
/// application with problems, but an older version of Muster may have accepted one. This replica can then get it from
/// the database, from a snapshot, or from a master that runs the older version. Only the replica's strand uses this
/// object.
class application_problems {
 public:
  /// Logs the problems that are new since the last call. It costs O(1) if no application has changed.
  void log_new(const catalog::state& current, event_log& log);

 private:
  catalog::application_map last_applications_;
};

}  // namespace muster::grid::registry
