#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <random>
#include <string>

namespace muster::tests {

/// Returns a port that is free for TCP and UDP on loopback, for a server that a test starts later or restarts. The port
/// is below the range from which the kernel picks ports for outgoing connections (ip(7), ip_local_port_range).
///
/// To reserve the port against other tests, the process binds an abstract socket (unix(7)) named after the port. Only
/// one process can bind a name. tests/integration/support/ports.py uses the same socket names.
inline int free_port() {
  const auto try_bind = [](int socket, const auto& address, std::size_t size) {
    return ::bind(socket, reinterpret_cast<const sockaddr*>(&address), static_cast<socklen_t>(size)) == 0;
  };
  const auto is_free = [&](int port, int kind) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(static_cast<std::uint16_t>(port));
    const int probe = ::socket(AF_INET, kind | SOCK_CLOEXEC, 0);
    const bool is_bound = try_bind(probe, address, sizeof address);
    ::close(probe);
    return is_bound;
  };
  std::random_device random;
  // Processes that start from the data in tests/released connect to some lower and some higher ports.
  std::uniform_int_distribution<int> port_range{10'100, 13'999};
  for (;;) {
    const int port = port_range(random);
    const std::string name = "muster-test-port-" + std::to_string(port);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::copy(name.begin(), name.end(), address.sun_path + 1);
    const int reservation = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (try_bind(reservation, address, offsetof(sockaddr_un, sun_path) + 1 + name.size()) &&
        is_free(port, SOCK_STREAM) && is_free(port, SOCK_DGRAM)) {
      return port;  // `reservation` stays open until the process ends.
    }
    ::close(reservation);
  }
}

}  // namespace muster::tests
