#include "muster/net/listening_sockets.hpp"

#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "muster/net/cluster_address.hpp"
#include "muster/net/sockets.hpp"
#include "muster/os/host_addresses.hpp"
#include "muster/os/name_resolver.hpp"
#include "muster/os/native_address.hpp"

namespace muster::net {
namespace {

/// Returns the inherited socket with this type and address, or else a new one.
result<os::file_descriptor> bound_socket(int type, const os::native_address& address,
                                         std::vector<os::file_descriptor>& inherited) {
  const auto found = std::ranges::find_if(inherited, [&](const os::file_descriptor& one) {
    return socket_option(one.get(), SO_TYPE) == type && local_address_of(one.get()).host == address.host();
  });
  if (found != inherited.end()) return std::move(*found);
  os::file_descriptor socket{::socket(address.family(), type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  if (!socket) return socket_failure(errno);
  // For UDP, SO_REUSEADDR would let two servers share the port.
  if (type == SOCK_STREAM) set_socket_option(socket.get(), SOL_SOCKET, SO_REUSEADDR, 1);
  if (address.family() == AF_INET6) set_socket_option(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, 0);
  // A daemon that starts during boot would otherwise never listen at an address that is about to become usable.
  if (os::state_of_address(address.host()) == os::address_state::tentative) {
    set_socket_option(socket.get(), IPPROTO_IP, IP_FREEBIND, 1);
  }
  if (::bind(socket.get(), address.data(), address.size()) != 0) return socket_failure(errno);
  return socket;
}

void set_datagram_options(int socket, const os::native_address& address) {
  // The buffer holds the datagrams that arrive during a reload. The kernel's `rmem_max` limits its size.
  constexpr int buffer_bytes = 4 << 20;
  set_socket_option(socket, SOL_SOCKET, SO_RCVBUF, buffer_bytes);
  if (!is_wildcard(address.host())) return;
  // Have the kernel report each datagram's destination address, because the reply must be sent from that address.
  address.family() == AF_INET ? set_socket_option(socket, IPPROTO_IP, IP_PKTINFO, 1)
                              : set_socket_option(socket, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1);
}

result<listening_sockets> bind_all(const std::vector<std::string>& hosts, std::uint16_t port, protocols wanted,
                                   std::vector<os::file_descriptor>& inherited) {
  listening_sockets out{port};
  for (const auto& host : hosts) {
    auto stream = bound_socket(SOCK_STREAM, os::native_address::parse(host, out.port).value(), inherited);
    if (!stream) return fail(stream.error());
    set_stream_options(stream->get());  // accepted connections inherit them
    if (::listen(stream->get(), SOMAXCONN) != 0) return socket_failure(errno);
    const auto address = os::native_address::of_socket(stream->get());
    out.port = address.port();
    out.streams.push_back(*std::move(stream));
    if (wanted == protocols::tcp) continue;
    auto datagrams = bound_socket(SOCK_DGRAM, address, inherited);
    if (!datagrams) return fail(datagrams.error());
    set_datagram_options(datagrams->get(), address);
    out.datagrams.push_back(*std::move(datagrams));
  }
  return out;
}

}  // namespace

result<std::vector<std::string>> listening_addresses(const std::string& host) {
  if (host.empty() || host == "*") return std::vector<std::string>{open_listener("::1", 0) ? "::" : "0.0.0.0"};
  auto hosts = os::addresses_of(host);
  if (!hosts) return hosts;
  // A sandbox, such as systemd's RestrictAddressFamilies, may forbid IPv6 although the machine has such addresses.
  const bool may_use_version_6 =
      os::file_descriptor{::socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0)} || errno != EAFNOSUPPORT;
  std::erase_if(*hosts, [&](const std::string& one) {
    // `may_be_own_address` looks again, because one reading of the kernel's list may skip an address.
    const bool is_foreign = os::state_of_address(one) == os::address_state::foreign && !os::may_be_own_address(one);
    return is_foreign || (one.contains(':') && !may_use_version_6);
  });
  if (hosts->empty()) return socket_failure(EADDRNOTAVAIL);
  prefer_version_4(*hosts);
  return hosts;
}

result<listening_sockets> open_listener(const std::string& host, std::uint16_t port, protocols wanted,
                                        std::vector<os::file_descriptor> inherited) {
  const auto hosts = listening_addresses(host);
  if (!hosts) return fail(hosts.error());
  // Close the unwanted sockets first, because a wildcard conflicts with every other address at its port.
  std::erase_if(inherited, [&](const os::file_descriptor& one) {
    const auto bound = local_address_of(one.get());
    return bound.port != port || !std::ranges::contains(*hosts, bound.host);
  });
  // The port that the kernel chooses for the first socket may be in use at another address, or for UDP.
  constexpr int attempts_max = 100;
  for (int attempt = 1;; ++attempt) {
    auto opened = bind_all(*hosts, port, wanted, inherited);
    if (opened || port != 0 || opened.error().code != errc::already_exists || attempt == attempts_max) return opened;
  }
}

}  // namespace muster::net
