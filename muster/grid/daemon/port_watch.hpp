#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "muster/grid/daemon/port_budget.hpp"
#include "muster/os/strand.hpp"

namespace muster::os {

/// Gives a `port_budget` to ports that Ice serves. Ice limits the size of one request, but neither the number of
/// connections nor what they hold together, and it does not show them. So this class asks the kernel about the
/// process's sockets twice a second. What a connection has delivered since just before its last answer counts as
/// unfinished. Any thread may call it.
class port_watch {
 public:
  explicit port_watch(event_log& log);

  void add(std::string property, std::uint16_t port);

 private:
  struct connection;

  void look();
  void examine(int fd, const std::shared_ptr<port_budget>& budget);

  event_log& log_;
  std::map<std::uint16_t, std::shared_ptr<port_budget>> budgets_;
  std::map<std::uint64_t, std::shared_ptr<connection>> connections_;  ///< by the kernel's number for the socket
  strand strand_{{.name = "port watch"}};
};

}  // namespace muster::os
