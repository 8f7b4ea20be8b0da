#pragma once

#include <string>

#include "muster/base/event.hpp"
#include "muster/grid/ice/locate/byte_servant.hpp"
#include "muster/grid/registry/replica_runtime.hpp"

namespace muster::grid::ice {

/// Serves `IceLocatorDiscovery/Lookup`, by which clients with the plug-in IceLocatorDiscovery find a locator. A client
/// multicasts a request that contains a callback proxy. The servant answers by calling `foundLocator` on that proxy.
///
/// The answer is always a datagram. Unlike `icegridregistry`, this servant never connects to a TCP or TLS endpoint in
/// the callback proxy. Otherwise any host on the network could make the registry open connections to other hosts.
class discovery_servant final : public byte_servant {
 public:
  discovery_servant(registry::replica_runtime& runtime, Ice::CommunicatorPtr communicator, event_log& log,
                    int trace_level)
      : byte_servant{object_types{"::IceLocatorDiscovery::Lookup"}},
        runtime_{runtime},
        communicator_{std::move(communicator)},
        log_{log},
        trace_level_{trace_level} {}

 protected:
  [[nodiscard]] reply_kind answer(const std::string& operation, byte_view params, bytes& reply) override;

 private:
  void find_locator(std::string_view instance, const catalog::encoded_proxy& reply_to);
  void trace(int level, std::string_view event_name, std::string_view instance);

  registry::replica_runtime& runtime_;
  const Ice::CommunicatorPtr communicator_;
  event_log& log_;
  const int trace_level_;
};

}  // namespace muster::grid::ice
