#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "muster/net/listening_sockets.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::daemon {

/// The sockets that a process keeps open across `exec`, for the program that replaces it. During the reload, the kernel
/// queues incoming connections and data. Not thread-safe.
class passed_sockets {
 public:
  /// The sockets that the previous program has left open. Call it before the process opens any.
  [[nodiscard]] static passed_sockets find();

  void add(std::vector<os::file_descriptor> sockets);
  /// Calls `net::open_listener` with the sockets that listen at `port`. Fails with `unavailable`, and a message that
  /// names the address.
  [[nodiscard]] result<net::listening_sockets> listen(const std::string& host, std::uint16_t port,
                                                      net::protocols wanted = net::protocols::tcp);
  /// Takes the connections that were accepted at this port.
  [[nodiscard]] std::vector<os::file_descriptor> take_connections(std::uint16_t port) {
    return take(role::connection, port);
  }
  /// Lets the sockets survive `exec`. They get numbers from `first_number` on, if the process's limit allows that.
  void keep_open(int first_number);

 private:
  enum class role : std::uint8_t { listener, connection };

  [[nodiscard]] std::vector<os::file_descriptor> take(role wanted, std::uint16_t port);

  std::vector<os::file_descriptor> sockets_;
};

}  // namespace muster::grid::daemon
