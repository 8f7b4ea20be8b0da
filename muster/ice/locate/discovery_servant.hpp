#pragma once

#include <string>

#include "muster/base/event.hpp"
#include "muster/ice/locate/byte_servant.hpp"
#include "muster/registry/service.hpp"

namespace muster::ice {

/// Serves `IceLocatorDiscovery/Lookup`, by which clients with the plug-in IceLocatorDiscovery find a locator. A client
/// sends its request by multicast and names an object of its own. The servant answers by calling that object.
///
/// The answer is always a datagram. Unlike Ice's own registry, this servant never connects to a stream endpoint that a
/// client names, because any host on the network could then make it open connections to other hosts.
class discovery_servant final : public byte_servant {
 public:
  discovery_servant(registry::service& service, Ice::CommunicatorPtr communicator, event_log& log, int trace_level)
      : byte_servant{object_types{"::IceLocatorDiscovery::Lookup"}},
        service_{service},
        communicator_{std::move(communicator)},
        log_{log},
        trace_level_{trace_level} {}

 protected:
  [[nodiscard]] reply_kind answer(const std::string& operation, byte_view params, bytes& reply) override;

 private:
  void find_locator(std::string_view instance, const catalog::encoded_proxy& reply_to);
  void trace(int level, std::string_view event_name, std::string_view instance);

  registry::service& service_;
  const Ice::CommunicatorPtr communicator_;
  event_log& log_;
  const int trace_level_;
};

}  // namespace muster::ice
