#include "muster/grid/daemon/stalled_peers.hpp"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <chrono>

#include "muster/grid/daemon/own_files.hpp"
#include "muster/net/sockets.hpp"

namespace muster::grid::daemon {
namespace {

bool has_unacknowledged_bytes(int socket) {
  int count = 0;
  return net::socket_option(socket, SO_PROTOCOL) == IPPROTO_TCP && ::ioctl(socket, SIOCOUTQ, &count) == 0 && count > 0;
}

}  // namespace

stalled_peers::stalled_peers() {
  strand_.at(strand_.now() + std::chrono::seconds{2}, [this] { break_connections(); });
}

void stalled_peers::break_connections() {
  // Shut the stalled sockets down directly, because Ice's close timeout does not apply to a write that has begun. Ice
  // gives no access to its sockets, so scan all file descriptors.
  for (const int fd : own_file_descriptors()) {
    if (has_unacknowledged_bytes(fd)) ::shutdown(fd, SHUT_RDWR);
  }
  strand_.at(strand_.now() + std::chrono::seconds{1}, [this] { break_connections(); });
}

}  // namespace muster::grid::daemon
