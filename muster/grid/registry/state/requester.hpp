#pragma once

#include <string>

#include "muster/config/ip_network.hpp"
#include "muster/grid/registry/session/session_table.hpp"

namespace muster::grid::registry {

/// The sender of a request. `id` is zero if it has no session, like an HTTP client or a server that registers an
/// adapter.
struct requester {
  session::session_id id{};
  std::string user{};
  std::string address{};
  bool is_proxied{false};  ///< `address` is that of an HTTP proxy
  std::string replica{};   ///< the slave that received the request, if the sender runs on that slave's machine

  /// Returns the sender's IP address without a port, or an empty string if it is unknown.
  [[nodiscard]] std::string host() const {
    return id == session::session_id{} ? address : config::without_port(address);
  }
};

}  // namespace muster::grid::registry
