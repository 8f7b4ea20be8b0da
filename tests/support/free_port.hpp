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
/// No other test gets the port while this process lives, because the process holds an abstract socket (unix(7)) that is
/// named after the port. tests/integration/support/ports.py uses the same socket names.
inline int free_port() {
  const auto binds = [](int socket, const auto& at, std::size_t size) {
    return ::bind(socket, reinterpret_cast<const sockaddr*>(&at), static_cast<socklen_t>(size)) == 0;
  };
  const auto is_free = [&](int port, int kind) {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    at.sin_port = htons(static_cast<std::uint16_t>(port));
    const int probe = ::socket(AF_INET, kind | SOCK_CLOEXEC, 0);
    const bool free = binds(probe, at, sizeof at);
    ::close(probe);
    return free;
  };
  std::random_device random;
  std::uniform_int_distribution<int> any{15'000, 31'999};
  for (;;) {
    const int port = any(random);
    const std::string name = "muster-test-port-" + std::to_string(port);
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    std::copy(name.begin(), name.end(), at.sun_path + 1);
    const int held = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (binds(held, at, offsetof(sockaddr_un, sun_path) + 1 + name.size()) && is_free(port, SOCK_STREAM) &&
        is_free(port, SOCK_DGRAM)) {
      return port;  // `held` stays open until the process ends.
    }
    ::close(held);
  }
}

}  // namespace muster::tests
