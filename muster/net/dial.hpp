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

/// Tries the endpoints of `address` as `cluster::dial_plan` says, and each IP address of their hosts, until a process
/// answers that may be the expected node. `on_done` runs later, on the loop's thread. Internal to this folder.
///
/// The error is `unavailable` only if the plan finds a refusal, which a node may take as proof that the process is
/// gone. It is `permission_denied` if either side has rejected the other's certificate.
void dial(const std::shared_ptr<socket_context>& context, std::string address, const cluster_address& parsed,
          dial_callback on_done);

}  // namespace muster::net
