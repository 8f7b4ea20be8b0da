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

/// Resolves an endpoint's host name to addresses, with a new DNS lookup each time. If DNS fails or is slow, the last
/// result is used, so that a DNS outage does not make running peers unreachable. Use this class only on the strand.
class endpoint_resolver {
 public:
  using addresses_handler = std::function<void(const std::vector<peer_address>&)>;

  endpoint_resolver(Ice::CommunicatorPtr communicator, std::shared_ptr<os::strand> strand);

  /// Resolves `endpoint` and calls `done` once, no later than `deadline` and possibly before this function returns. If
  /// the name has no address, `done` gets one entry whose `is_unresolved` is true.
  void resolve(const Ice::EndpointPtr& endpoint, instant deadline, addresses_handler done);

 private:
  [[nodiscard]] bool needs_lookup(const peer_address& listed) const;
  void remember(const std::string& name, std::vector<std::string> hosts);
  [[nodiscard]] std::vector<peer_address> last_addresses_of(const peer_address& listed) const;

  const Ice::CommunicatorPtr communicator_;
  const Ice::PropertiesPtr properties_;
  const std::shared_ptr<os::strand> strand_;
  os::host_lookups lookups_;
  std::map<std::string, std::vector<std::string>> last_hosts_;  ///< the last DNS result for each host name
};

}  // namespace muster::ice
