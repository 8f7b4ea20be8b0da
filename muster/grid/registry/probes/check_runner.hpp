#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/config/ip_network.hpp"
#include "muster/grid/daemon/http/port_checker.hpp"
#include "muster/grid/services/probe.hpp"

namespace muster::grid::registry::probes {

/// Decides whether a check may connect to an address. It runs on the checker's thread before each connection, also
/// after a redirect. If it refuses all addresses of a host, the check's output is `HOST:PORT: ` and its message. An
/// empty guard allows every address.
using address_guard = std::function<result<void>(const config::ip_address& address, std::uint16_t port)>;

/// Runs TCP, HTTP and gRPC health checks for replicas, agents and nodes, and evaluates the responses. Any thread may
/// call it.
///
/// Its thread starts with the first check, and calls each `done` once. The destructor drops the running checks without
/// calling their `done`, and does not wait for pending DNS lookups.
class check_runner {
 public:
  /// Runs a registered service's check, with Consul's rule: 2xx passes, 429 is a warning, and redirects are followed.
  void run(const services::probe& wanted, address_guard guard, std::function<void(services::probe_outcome)> done);

  /// Runs a server's `Muster.Check`, which must not be of the type `ice`. The HTTP statuses 200 to 399 pass, and no
  /// certificate is verified. The error is `limit_exceeded` if this process lacks file descriptors or memory.
  void run(const catalog::descriptor::health_check& check, std::function<void(const result<void>&)> done);

 private:
  [[nodiscard]] result<daemon::port_checker*> checker();

  checked_mutex start_mutex_;
  /// Points to the value of `checker_`. The pointer is needed because a `done` callback may start another check while
  /// `checker_` is being destroyed, when the optional already reports that it is empty.
  daemon::port_checker* started_ MUSTER_GUARDED_BY(start_mutex_){nullptr};
  std::optional<daemon::port_checker> checker_ MUSTER_GUARDED_BY(start_mutex_);
};

}  // namespace muster::grid::registry::probes
