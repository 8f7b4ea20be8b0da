#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "muster/grid/daemon/http/host_lookups.hpp"
#include "muster/grid/ice/peers/peer_address.hpp"
#include "muster/os/strand.hpp"

namespace muster::ice {

/// Turns an endpoint into its addresses. It looks the name up each time. If DNS fails or is slow, it uses the last
/// result, so an outage of DNS does not make running peers look absent. Only the strand may call it.
class endpoint_resolver {
 public:
  using addresses_handler = std::function<void(const std::vector<peer_address>&)>;

  endpoint_resolver(Ice::CommunicatorPtr communicator, std::shared_ptr<os::strand> strand);

  /// Calls `done` once, by the deadline, and perhaps before it returns. A name that has no address gives one entry that
  /// `is_unresolved`.
  void resolve(const Ice::EndpointPtr& endpoint, instant deadline, addresses_handler done);

 private:
  [[nodiscard]] bool needs_lookup(const peer_address& listed) const;
  void remember(const std::string& name, std::vector<std::string> hosts);
  [[nodiscard]] std::vector<peer_address> last_addresses_of(const peer_address& listed) const;

  const Ice::CommunicatorPtr communicator_;
  const Ice::PropertiesPtr properties_;
  const std::shared_ptr<os::strand> strand_;
  os::host_lookups lookups_;
  std::map<std::string, std::vector<std::string>> last_hosts_;  ///< by name
};

}  // namespace muster::ice
