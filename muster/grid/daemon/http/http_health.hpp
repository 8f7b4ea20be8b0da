#pragma once

#include <cstdint>
#include <string>

#include "muster/grid/daemon/http/http_server.hpp"

namespace muster::grid::daemon {

/// The state of a registry replica, as `GET /health` reports it.
struct health {
  bool is_serving{};    ///< whether the replica answers locate requests
  std::string replica;  ///< the replica's name
  std::string role;     ///< master or slave
  std::string phase;    ///< for example serving, searching, catching_up, active, refused
  std::string master;   ///< name of the master that the replica follows; empty if there is none now
  std::uint64_t term{};
  std::uint64_t serial{};      ///< the sequence number of the replica's last change
  std::string status_message;  ///< a problem that needs an operator, in one sentence; empty if there is none
  std::size_t problems{};      ///< the number of problems in the whole grid
  std::string waiting{};       ///< what the replica waits for, even if no operator has to act; empty if nothing
};

/// The response for load balancers: status 200 while the replica serves, else 503. In both cases the body holds the
/// fields of `health` as JSON.
[[nodiscard]] http_response to_http(const health& replica);

}  // namespace muster::grid::daemon
