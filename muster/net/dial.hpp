#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "muster/net/cluster_address.hpp"
#include "muster/net/connection.hpp"

namespace muster::net {

struct dialed_connection {
  std::unique_ptr<connection> open;
  bool leads_to_self{false};
  std::size_t endpoint{0};  ///< the index of the connected endpoint in the address
};
using dial_callback = std::function<void(result<dialed_connection>)>;

/// Connects to the node at `address`. Tries its endpoints in the order of `cluster::dial_plan`, and every IP address of
/// each, until a process answers that may be the expected node. `on_done` runs later, on the loop's thread. Internal to
/// this directory.
///
/// The error is `unavailable` only if `dial_plan` concludes that the connection was refused, which a node may take as
/// proof that the process is gone. It is `permission_denied` if either side has rejected the other's certificate.
void dial(const std::shared_ptr<socket_context>& context, std::string address, const cluster_address& parsed,
          dial_callback on_done);

}  // namespace muster::net
