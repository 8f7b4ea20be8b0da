#include "muster/grid/daemon/passed_sockets.hpp"

#include <fcntl.h>
#include <netinet/in.h>
#include <unistd.h>

#include <cstring>
#include <utility>

#include "muster/grid/daemon/own_files.hpp"

namespace muster::os {
namespace {

struct socket_facts {
  sockaddr_in6 address{};  ///< also fits a `sockaddr_in`, whose port is at the same offset
  socklen_t address_bytes{sizeof address};
  int type{0};
  int listens{0};

  explicit socket_facts(int fd) {
    socklen_t size = sizeof(int);
    ::getsockname(fd, reinterpret_cast<sockaddr*>(&address), &address_bytes);
    ::getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size);
    ::getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size);
  }
  [[nodiscard]] bool is_connection() const { return type == SOCK_STREAM && listens == 0; }
};

}  // namespace

passed_sockets passed_sockets::find() {
  passed_sockets out;
  for (const int fd : own_file_descriptors()) {
    const auto family = socket_facts{fd}.address.sin6_family;
    if (family != AF_INET && family != AF_INET6) continue;
    ::fcntl(fd, F_SETFD, FD_CLOEXEC);
    out.sockets_.emplace_back(fd);
  }
  return out;
}

file_descriptor passed_sockets::take_bound(int type, const sockaddr* address, std::size_t address_bytes) {
  sockaddr_in6 wanted{};
  std::memcpy(&wanted, address, std::min(address_bytes, sizeof wanted));
  file_descriptor found;
  for (auto& socket : std::exchange(sockets_, {})) {
    const socket_facts facts{socket.get()};
    if (facts.type != type || facts.is_connection() || facts.address.sin6_port != wanted.sin6_port) {
      sockets_.push_back(std::move(socket));
    } else if (facts.address_bytes == address_bytes && std::memcmp(&facts.address, address, address_bytes) == 0) {
      found = std::move(socket);
    }
  }
  return found;
}

std::vector<file_descriptor> passed_sockets::take_connections(std::uint16_t port) {
  std::vector<file_descriptor> found;
  for (auto& socket : std::exchange(sockets_, {})) {
    const socket_facts facts{socket.get()};
    (facts.is_connection() && ntohs(facts.address.sin6_port) == port ? found : sockets_).push_back(std::move(socket));
  }
  return found;
}

void passed_sockets::keep_open(int first_number) {
  for (auto& socket : sockets_) {
    if (file_descriptor moved{::fcntl(socket.get(), F_DUPFD, first_number)}; moved) socket = std::move(moved);
    ::fcntl(socket.get(), F_SETFD, 0);
  }
}

}  // namespace muster::os
