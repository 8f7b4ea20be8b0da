#pragma once

#include "muster/base/event.hpp"
#include "muster/catalog/state.hpp"

namespace muster::registry {

/// Logs each problem of a stored application once, as `application_invalid`, whether it comes from the database, a
/// snapshot or an older master's log. Owned by the strand.
class application_problems {
 public:
  /// O(1) if no application has changed since the last call.
  void log_new(const catalog::state& current, event_log& log);

 private:
  catalog::application_map seen_;
};

}  // namespace muster::registry
