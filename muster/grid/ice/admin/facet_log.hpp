#pragma once

#include <memory>

#include <Ice/Logger.h>

#include "muster/base/event.hpp"
#include "muster/base/mutex.hpp"

namespace muster::grid::ice {

/// Writes events to a log, and shows them in the `Logger` facet of a communicator as well. In the facet, an event less
/// severe than a warning appears as a trace, with the event's name as its category. The class is thread-safe.
class facet_log final : public event_log {
 public:
  explicit facet_log(event_log& log) : log_{log} {}

  /// Sets the communicator's logger, through which events reach the facet. That logger also writes each event back to
  /// this log; `write` ignores this echo. Pass null before the communicator is destroyed.
  void attach_logger(std::shared_ptr<Ice::Logger> logger);

  [[nodiscard]] bool wants(severity level) const noexcept override { return log_.wants(level); }
  void write(const event& entry) override;

 private:
  event_log& log_;
  checked_mutex mutex_;
  std::shared_ptr<Ice::Logger> logger_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::grid::ice
