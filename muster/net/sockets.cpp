#include "muster/net/sockets.hpp"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <sys/resource.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>

namespace muster::net {
namespace {

void set_socket_option(int socket, int level, int name, int value) {
  ::setsockopt(socket, level, name, &value, sizeof value);
}

/// Makes a socket for the address, and passes both to `use`, which returns false and sets `errno` if it fails.
result<os::file_descriptor> open_socket(const socket_address& address, bool (*use)(int, const addrinfo&)) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found) != 0) {
    return socket_failure(EADDRNOTAVAIL);
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner{found, &::freeaddrinfo};
  os::file_descriptor socket{::socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  if (!socket) return socket_failure(errno);
  // Set these options on listening sockets too, because accepted sockets inherit them.
  set_socket_option(socket.get(), IPPROTO_TCP, TCP_NODELAY, 1);
  set_socket_option(socket.get(), SOL_SOCKET, SO_KEEPALIVE, 1);
  if (!use(socket.get(), *found)) return socket_failure(errno);
  return socket;
}

socket_address to_socket_address(const sockaddr& address) {
  std::array<char, NI_MAXHOST> host{};
  std::array<char, NI_MAXSERV> port{'0'};
  ::getnameinfo(&address, address.sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6), host.data(),
                host.size(), port.data(), port.size(), NI_NUMERICHOST | NI_NUMERICSERV);
  return {host.data(), std::stoi(port.data())};
}

}  // namespace

std::unexpected<error> socket_failure(int errno_value) {
  const errc code = errno_value == ECONNREFUSED ? errc::unavailable
                    : errno_value == EADDRINUSE ? errc::already_exists
                                                : errc::io_error;
  return fail(error{code, os::system_message(errno_value)});
}

result<os::file_descriptor> listen_at(const socket_address& address) {
  return open_socket(address, [](int socket, const addrinfo& own) {
    set_socket_option(socket, SOL_SOCKET, SO_REUSEADDR, 1);
    if (own.ai_family == AF_INET6) set_socket_option(socket, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    return ::bind(socket, own.ai_addr, own.ai_addrlen) == 0 && ::listen(socket, SOMAXCONN) == 0;
  });
}

std::string widest_wildcard() { return listen_at({"::1", 0}) ? "::" : "0.0.0.0"; }

result<os::file_descriptor> accept_from(int listening_socket) {
  os::file_descriptor socket{::accept4(listening_socket, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)};
  if (!socket && errno != EAGAIN && errno != ECONNABORTED) return socket_failure(errno);
  return socket;
}

result<os::file_descriptor> begin_connect(const socket_address& address) {
  return open_socket(address, [](int socket, const addrinfo& peer) {
    return ::connect(socket, peer.ai_addr, peer.ai_addrlen) == 0 || errno == EINPROGRESS;
  });
}

socket_address local_address_of(int socket) {
  sockaddr_storage storage{};
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = sizeof storage;
  ::getsockname(socket, address, &size);
  return to_socket_address(*address);
}

std::vector<std::string> interface_addresses(const std::string& wildcard) {
  ifaddrs* interfaces = nullptr;
  if (::getifaddrs(&interfaces) != 0) return {};
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner{interfaces, &::freeifaddrs};
  std::vector<std::string> outer;
  std::vector<std::string> loopback;
  for (const ifaddrs* entry = interfaces; entry != nullptr; entry = entry->ifa_next) {
    const int family = entry->ifa_addr == nullptr ? AF_UNSPEC : entry->ifa_addr->sa_family;
    if (family != AF_INET && (family != AF_INET6 || wildcard != "::")) continue;
    std::string host = to_socket_address(*entry->ifa_addr).host;
    // Skip link-local addresses, which other hosts cannot use.
    if (!host.starts_with("fe80:")) {
      ((entry->ifa_flags & IFF_LOOPBACK) != 0 ? loopback : outer).push_back(std::move(host));
    }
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
