#pragma once

#include <cstdint>
#include <string>

#include "muster/os/http/http_server.hpp"

namespace muster::os {

/// The state of a replica as `GET /health` reports it.
struct health {
  bool is_serving{};    ///< it answers locate requests
  std::string replica;  ///< its name
  std::string role;     ///< master or slave
  std::string phase;    ///< for example serving, searching, catching_up, active, refused
  std::string master;   ///< name of the master that it follows; empty if there is none now
  std::uint64_t term{};
  std::uint64_t serial{};  ///< the number of its last change
  std::string trouble;     ///< a problem that needs an operator, in one sentence; empty if there is none
};

/// The response for load balancers: status 200 while the replica serves, else 503. The body is the same JSON object in
/// both cases.
[[nodiscard]] http_response to_http(const health& replica);

}  // namespace muster::os
