#pragma once

#include <memory>

#include "muster/base/event.hpp"
#include "muster/config/property_map.hpp"
#include "muster/message/ice_streams.hpp"

namespace muster::ice {

/// Makes Ice streams for decoding messages. The first `make_stream` creates a communicator, which takes a few
/// milliseconds. Decoded proxies belong to this communicator. The cluster's transport uses other communicators, so
/// calls through the proxies share no connection, thread or limit with the cluster.
class message_streams final : public message::ice_streams {
 public:
  /// Uses only the properties that affect proxies and calls, plus Ice.AcceptClassCycles and Ice.ClassGraphDepthMax.
  /// Ice.Override.ConnectTimeout defaults to 3 s and Ice.Override.CloseTimeout to 1 s. If Ice rejects the properties,
  /// the first `make_stream` logs the error. Messages that contain proxies or Slice class instances then cannot be
  /// decoded.
  message_streams(const config::property_map& properties, std::shared_ptr<event_log> log);
  /// Destroys the communicator and waits for its threads, so it must not run on one of them.
  ~message_streams() override;

  [[nodiscard]] std::unique_ptr<Ice::InputStream> make_stream(byte_view content) const override;

 private:
  class parts;  // creates and owns the communicator
  const std::unique_ptr<parts> parts_;
};

}  // namespace muster::ice
