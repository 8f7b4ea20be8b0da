#pragma once

#include <memory>

#include "muster/actor/mailbox.hpp"

namespace muster::cluster {

/// The interface of an endpoint that may forward a guest's messages to another node. It propagates backpressure
/// (`links::pace`) from that node to the guest. Any thread may call it.
class forwarder {
 public:
  forwarder() = default;
  forwarder(const forwarder&) = delete;
  forwarder& operator=(const forwarder&) = delete;

  /// Holds the guest's flow control mark until the earlier messages have been forwarded, and then destroys it.
  /// Destroying a mark gives the guest new credit.
  virtual void queue_mark(std::unique_ptr<actor_kernel::envelope> mark) = 0;
  /// Called when the destination node has given new credit for this endpoint's path.
  virtual void handle_credit() = 0;

 protected:
  ~forwarder() = default;
};

}  // namespace muster::cluster
