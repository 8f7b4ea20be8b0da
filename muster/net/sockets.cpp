#include "muster/net/sockets.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <sys/resource.h>
#include <algorithm>
#include <cerrno>

#include "muster/os/host_addresses.hpp"
#include "muster/os/native_address.hpp"

namespace muster::net {

std::unexpected<error> socket_failure(int errno_value) {
  const errc code = errno_value == ECONNREFUSED ? errc::unavailable
                    : errno_value == EADDRINUSE ? errc::already_exists
                                                : errc::io_error;
  return fail(error{code, os::system_message(errno_value)});
}

int socket_option(int socket, int name) {
  int value = 0;
  socklen_t size = sizeof value;
  ::getsockopt(socket, SOL_SOCKET, name, &value, &size);
  return value;
}

void set_socket_option(int socket, int level, int name, int value) {
  ::setsockopt(socket, level, name, &value, sizeof value);
}

void set_stream_options(int socket) {
  set_socket_option(socket, IPPROTO_TCP, TCP_NODELAY, 1);
  set_socket_option(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
}

result<os::file_descriptor> accept_from(int listening_socket) {
  os::file_descriptor socket{::accept4(listening_socket, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)};
  if (!socket && errno != EAGAIN && errno != ECONNABORTED) return socket_failure(errno);
  return socket;
}

result<os::file_descriptor> begin_connect(const socket_address& address) {
  const auto peer = os::native_address::parse(address.host, address.port);
  if (!peer) return socket_failure(EADDRNOTAVAIL);
  os::file_descriptor socket{::socket(peer->family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  if (!socket) return socket_failure(errno);
  set_stream_options(socket.get());
  if (::connect(socket.get(), peer->data(), peer->size()) != 0 && errno != EINPROGRESS) return socket_failure(errno);
  return socket;
}

socket_address local_address_of(int socket) {
  const auto address = os::native_address::of_socket(socket);
  return {address.host(), address.port()};
}

std::vector<std::string> interface_addresses(const std::string& wildcard) {
  std::vector<std::string> outer;
  std::vector<std::string> loopback;
  for (const auto& one : os::read_local_network().all) {
    // Skip link-local addresses, which other hosts cannot use.
    if (one.is_link_local() || (!one.covered.base.is_version_4() && wildcard != "::")) continue;
    (one.is_on_loopback ? loopback : outer).push_back(one.host);
  }
  return outer.empty() ? loopback : outer;
}

void prefer_version_4(std::vector<std::string>& hosts) {
  std::ranges::stable_partition(hosts, [](const std::string& host) { return !host.contains(':'); });
}

std::size_t sockets_max() noexcept {
  rlimit files{};
  return ::getrlimit(RLIMIT_NOFILE, &files) == 0 ? files.rlim_cur : RLIM_INFINITY;
}

}  // namespace muster::net
