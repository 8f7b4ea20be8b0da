#pragma once

#include <memory>

#include "muster/actor/kernel/mailbox.hpp"

namespace muster::cluster {

/// The interface of a ref target that may forward a guest's messages to another node. It propagates backpressure
/// (`links::credit_window`) from that node to the guest. Any thread may call it.
class forwarder {
 public:
  forwarder() = default;
  forwarder(const forwarder&) = delete;
  forwarder& operator=(const forwarder&) = delete;

  /// Holds a guest's request for more flow control credit (a *mark*) until the guest's earlier messages have been
  /// forwarded. Then it destroys the mark, which grants the credit.
  virtual void queue_mark(std::unique_ptr<actor_kernel::envelope> mark) = 0;
  /// Called when the destination node has granted flow control credit, so that this ref target may forward more
  /// messages.
  virtual void handle_credit() = 0;

 protected:
  ~forwarder() = default;
};

}  // namespace muster::cluster
