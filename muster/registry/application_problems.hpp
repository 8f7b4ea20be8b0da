#pragma once

#include "muster/base/event.hpp"
#include "muster/catalog/state.hpp"

namespace muster::registry {

/// Logs each problem of a stored application once, as `application_invalid`, whether the application comes from the
/// database, from a snapshot, or from the log of a master that runs an older version. Only the replica's strand uses
/// this object.
class application_problems {
 public:
  /// O(1) if no application has changed since the last call.
  void log_new(const catalog::state& current, event_log& log);

 private:
  catalog::application_map seen_;
};

}  // namespace muster::registry
