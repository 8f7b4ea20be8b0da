#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "muster/grid/ice/peers/peer_request.hpp"
#include "muster/os/name_resolver.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::ice {

/// Resolves an endpoint's host name to addresses, with a new DNS lookup each time. If DNS fails or is slow, the last
/// addresses are used, so that a DNS outage does not make running peers unreachable. Use this class only on the strand.
class endpoint_resolver {
 public:
  using addresses_handler = std::function<void(const std::vector<peer_address>&)>;

  endpoint_resolver(Ice::CommunicatorPtr communicator, std::shared_ptr<os::strand> strand);

  /// Resolves `endpoint` and calls `done` once, no later than `deadline` and possibly before this function returns. If
  /// the name has no address, `done` gets one entry whose `is_unresolved` is true. `on_slow` may be empty.
  void resolve(const Ice::EndpointPtr& endpoint, instant deadline, addresses_handler done, slow_lookup_handler on_slow);
  /// From now on, `resolve` replaces `published_host` with the host of `listening`, in endpoints with that port.
  void add_shortcut(const std::string& published_host, const peer_address& listening);

 private:
  [[nodiscard]] bool needs_lookup(const peer_address& listed) const;
  [[nodiscard]] std::vector<peer_address> expand(const peer_address& listed, os::resolution found) const;

  const Ice::CommunicatorPtr communicator_;
  const Ice::PropertiesPtr properties_;
  const std::shared_ptr<os::strand> strand_;
  os::name_resolver names_;
  std::map<std::pair<std::string, int>, std::string> shortcuts_;
};

}  // namespace muster::grid::ice
