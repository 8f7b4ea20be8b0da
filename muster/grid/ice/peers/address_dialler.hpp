#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "muster/grid/ice/peers/peer_request.hpp"
#include "muster/os/strand.hpp"

namespace muster::ice {

/// Connects to a single address, through a proxy with one endpoint, and then runs `peer_request::question` there.
class address_dialler {
 public:
  using outcome_handler = std::function<void(const attempt_outcome&)>;

  address_dialler(const Ice::CommunicatorPtr& communicator, std::shared_ptr<os::strand> strand);

  /// Only the strand may call it. It calls `done` once, in a later task and by the deadline.
  void dial(const peer_address& address, peer_request request, instant deadline, outcome_handler done);
  /// Whether TLS compares the certificate at this address with its host. Any thread may call it.
  [[nodiscard]] bool checks_host_of(const peer_address& address) const;

 private:
  class attempt;

  const std::shared_ptr<os::strand> strand_;
  const int name_check_level_;             ///< IceSSL.CheckCertName
  std::multiset<std::string> connecting_;  ///< the connection id and address of each connection that Ice is opening
};

}  // namespace muster::ice
