#pragma once

#include <memory>

#include "muster/actor/mailbox.hpp"

namespace muster::cluster {

/// An endpoint that may pass a guest's messages on to another node. It connects the flow control of the two links
/// (`links::pace`). Any thread may call it.
class forwarder {
 public:
  forwarder() = default;
  forwarder(const forwarder&) = delete;
  forwarder& operator=(const forwarder&) = delete;

  /// Destroys the guest's mark when the messages before it have been passed on. That gives the guest new credit.
  virtual void queue_mark(std::unique_ptr<actor_kernel::envelope> mark) = 0;
  /// The other node has given credit for this path.
  virtual void handle_credit() = 0;

 protected:
  ~forwarder() = default;
};

}  // namespace muster::cluster
