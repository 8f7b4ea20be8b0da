#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "muster/grid/daemon/port_budget.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::daemon {

/// Enforces a `port_budget` on the ports that Ice serves. Ice limits the size of one request, but neither the number of
/// connections nor their total memory, and it does not expose them. So this class polls the kernel's counters for the
/// process's sockets twice a second. Received bytes count as unfinished requests until a later poll shows that the
/// connection has sent a reply. Thread-safe.
class port_watch {
 public:
  explicit port_watch(event_log& log);

  void add(std::string property, std::uint16_t port);

 private:
  struct connection;

  void poll_sockets();
  void examine(int fd, const std::shared_ptr<port_budget>& budget);

  event_log& log_;
  std::map<std::uint16_t, std::shared_ptr<port_budget>> budgets_;
  std::map<std::uint64_t, std::shared_ptr<connection>> connections_;  ///< by the socket's inode number
  os::strand strand_{{.name = "port watch"}};
};

}  // namespace muster::grid::daemon
