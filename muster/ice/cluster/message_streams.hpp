#pragma once

#include <memory>

#include "muster/base/event.hpp"
#include "muster/config/property_map.hpp"
#include "muster/message/ice_streams.hpp"

namespace muster::ice {

/// Makes Ice streams for decoding messages. It owns a communicator, created on first use (which takes a few
/// milliseconds), and decoded proxies belong to that communicator. It is not the communicator of the cluster's
/// transport, so calls through the proxies share no connection, thread or limit with the cluster.
class message_streams final : public message::ice_streams {
 public:
  /// Uses only the properties that affect proxies and calls, plus Ice.AcceptClassCycles and Ice.ClassGraphDepthMax.
  /// Ice.Override.ConnectTimeout defaults to 3 s and Ice.Override.CloseTimeout to 1 s. If Ice rejects the properties on
  /// first use, that is logged once, and messages that contain proxies or Slice class instances cannot be decoded.
  message_streams(const config::property_map& properties, std::shared_ptr<event_log> log);
  /// Waits for the communicator's threads, so it must not run on one of them.
  ~message_streams() override;

  [[nodiscard]] std::unique_ptr<Ice::InputStream> make_stream(byte_view content) const override;

 private:
  class parts;
  const std::unique_ptr<parts> parts_;
};

}  // namespace muster::ice
