#include "muster/grid/daemon/passed_sockets.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <utility>

#include "muster/grid/daemon/own_files.hpp"
#include "muster/net/sockets.hpp"
#include "muster/os/native_address.hpp"

namespace muster::grid::daemon {

passed_sockets passed_sockets::find() {
  passed_sockets out;
  for (const int fd : own_file_descriptors()) {
    const auto family = os::native_address::of_socket(fd).family();
    if (family != AF_INET && family != AF_INET6) continue;
    ::fcntl(fd, F_SETFD, FD_CLOEXEC);
    out.sockets_.emplace_back(fd);
  }
  return out;
}

void passed_sockets::add(std::vector<os::file_descriptor> sockets) {
  for (auto& socket : sockets) sockets_.push_back(std::move(socket));
}

result<net::listening_sockets> passed_sockets::listen(const std::string& host, std::uint16_t port,
                                                      net::protocols wanted) {
  auto opened = net::open_listener(host, port, wanted, take(role::listener, port));
  if (!opened) return fail(errc::unavailable, "{}:{} cannot be opened ({})", host, port, opened.error().message);
  return opened;
}

std::vector<os::file_descriptor> passed_sockets::take(role wanted, std::uint16_t port) {
  std::vector<os::file_descriptor> found;
  for (auto& socket : std::exchange(sockets_, {})) {
    const int fd = socket.get();
    const bool listens = net::socket_option(fd, SO_TYPE) == SOCK_DGRAM || net::socket_option(fd, SO_ACCEPTCONN) != 0;
    const bool is_wanted = listens == (wanted == role::listener) && os::native_address::of_socket(fd).port() == port;
    (is_wanted ? found : sockets_).push_back(std::move(socket));
  }
  return found;
}

void passed_sockets::keep_open(int first_number) {
  for (auto& socket : sockets_) {
    if (os::file_descriptor moved{::fcntl(socket.get(), F_DUPFD, first_number)}; moved) socket = std::move(moved);
    ::fcntl(socket.get(), F_SETFD, 0);
  }
}

}  // namespace muster::grid::daemon
