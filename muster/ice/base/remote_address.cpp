#include "muster/ice/base/remote_address.hpp"

#include <fmt/format.h>

namespace muster::ice {

std::string remote_address(const Ice::ConnectionPtr& connection) {
  try {
    for (auto info = connection ? connection->getInfo() : nullptr; info; info = info->underlying) {
      if (const auto* ip = dynamic_cast<const Ice::IPConnectionInfo*>(info.get())) {
        return fmt::format("{}:{}", ip->remoteAddress, ip->remotePort);
      }
    }
  } catch (const Ice::LocalException&) {
    // The connection has closed, so its address is no longer known.
  }
  return "an unknown address";
}

}  // namespace muster::ice
