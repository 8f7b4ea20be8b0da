#pragma once

#include <string_view>

#include "muster/base/result.hpp"
#include "muster/grid/daemon/http/port_checker.hpp"

// gRPC's health protocol: the call grpc.health.v1.Health/Check, as an HTTP/2 request.
namespace muster::grid::daemon {

/// Turns `check` into a gRPC health request for `service`. An empty name stands for the whole server.
void ask_for_grpc_health(std::string_view service, port_check& check);

/// Fails with `unavailable` and the reason, unless the call has succeeded and the service is SERVING.
[[nodiscard]] result<void> read_grpc_health(const port_answer& answer);

}  // namespace muster::grid::daemon
