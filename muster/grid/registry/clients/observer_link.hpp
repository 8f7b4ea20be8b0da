#pragma once

#include <functional>

#include "muster/base/result.hpp"
#include "muster/grid/deployment/observation/notification.hpp"

namespace muster::grid::registry {

/// The interface through which the registry calls one observer of an administrative session. It is used on the
/// registry's strand, so an implementation must not block.
class observer_link {
 public:
  using done = std::function<void(const result<void>&)>;

  observer_link() = default;
  observer_link(const observer_link&) = delete;
  observer_link& operator=(const observer_link&) = delete;
  virtual ~observer_link() = default;

  /// Calls the observer once for each notification, one call at a time. If a call fails or takes too long, the
  /// remaining notifications are not sent. Finally calls `on_done`, on any thread.
  virtual void deliver(deployment::observation::notification_list notifications, done on_done) = 0;
  /// Abandons the delivery in progress. Its `on_done` may or may not be called.
  virtual void close() = 0;
};

}  // namespace muster::grid::registry
