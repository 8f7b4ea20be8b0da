#pragma once

#include <functional>
#include <memory>

#include "muster/net/cluster_address.hpp"
#include "muster/net/connection.hpp"

namespace muster::net {

struct dialed_connection {
  std::unique_ptr<connection> open;
  bool leads_to_self{false};
};
using dial_callback = std::function<void(result<dialed_connection>)>;

/// Tries the endpoints of `address` in order, and each IP address of their hosts, until one answers. `on_done` runs
/// later, on the loop's thread. Internal to this folder.
///
/// The error is `unavailable` only if all of them refuse, because a node takes that as proof that the process is gone.
void dial(const std::shared_ptr<socket_context>& context, const cluster_address& address, dial_callback on_done);

}  // namespace muster::net
