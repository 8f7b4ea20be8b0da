#pragma once

#include "muster/actor/remote.hpp"
#include "muster/base/bytes.hpp"

namespace muster::cluster {

/// An outgoing message whose encoder has a buffer of its own. The cluster's `route` calls `encode` instead of `write`,
/// and passes that buffer on without copying it.
class buffered_message : public outbound_message {
 public:
  [[nodiscard]] virtual bytes encode() const = 0;
  void write(byte_writer& out) const final { out.raw(encode()); }

 protected:
  ~buffered_message() = default;
};

}  // namespace muster::cluster
