#include "muster/grid/daemon/stalled_peers.hpp"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>

#include "muster/config/number_text.hpp"

namespace muster::os {
namespace {

bool has_unacknowledged_bytes(int socket) {
  int protocol = 0;
  socklen_t size = sizeof protocol;
  int count = 0;
  return ::getsockopt(socket, SOL_SOCKET, SO_PROTOCOL, &protocol, &size) == 0 && protocol == IPPROTO_TCP &&
         ::ioctl(socket, SIOCOUTQ, &count) == 0 && count > 0;
}

}  // namespace

stalled_peers::stalled_peers() {
  strand_.at(strand_.now() + std::chrono::seconds{2}, [this] { break_connections(); });
}

void stalled_peers::break_connections() {
  // Ice gives no access to its sockets, and its timeout for closing does not apply to a write that has begun.
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator{"/proc/self/fd", ignored}) {
    const auto number = static_cast<int>(config::parse_integer(entry.path().filename().string()).value_or(0));
    if (number > STDERR_FILENO && has_unacknowledged_bytes(number)) ::shutdown(number, SHUT_RDWR);
  }
  strand_.at(strand_.now() + std::chrono::seconds{1}, [this] { break_connections(); });
}

}  // namespace muster::os
