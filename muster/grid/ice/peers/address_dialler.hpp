#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "muster/grid/ice/peers/peer_request.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::ice {

/// Connects to a single address of a peer, and then identifies the peer by calling `peer_request::question`, if that is
/// set.
class address_dialler {
 public:
  using outcome_handler = std::function<void(const attempt_outcome&)>;

  address_dialler(const Ice::CommunicatorPtr& communicator, std::shared_ptr<os::strand> strand);

  /// Starts an attempt to connect to `address`. `done` is called once, asynchronously and no later than `deadline`.
  /// Call this only on the strand.
  void dial(const peer_address& address, peer_request request, instant deadline, outcome_handler done);
  /// Whether TLS verifies that the peer's certificate matches the host of `address`. Thread-safe.
  [[nodiscard]] bool checks_host_of(const peer_address& address) const;

 private:
  class attempt;

  const std::shared_ptr<os::strand> strand_;
  const int name_check_level_;             ///< IceSSL.CheckCertName
  std::multiset<std::string> connecting_;  ///< the connection id and address of each connection that Ice is opening
};

}  // namespace muster::grid::ice
