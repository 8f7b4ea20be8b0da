#include "muster/os/native_address.hpp"

#include <netdb.h>

#include <array>
#include <cstring>
#include <memory>

namespace muster::os {

std::optional<native_address> native_address::parse(const std::string& host, int port) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) return std::nullopt;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner{found, &::freeaddrinfo};
  return copy_of(found->ai_addr);
}

std::optional<native_address> native_address::copy_of(const sockaddr* address) {
  if (address == nullptr || (address->sa_family != AF_INET && address->sa_family != AF_INET6)) return std::nullopt;
  native_address out;
  std::memcpy(&out.storage_, address, address->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
  return out;
}

native_address native_address::of_socket(int socket) {
  native_address out;
  socklen_t size = sizeof out.storage_;
  ::getsockname(socket, reinterpret_cast<sockaddr*>(&out.storage_), &size);
  return out;
}

std::optional<native_address> native_address::of_peer(int socket) {
  // getpeername(2) would fail after a reset. SO_PEERNAME needs the exact size, which the socket's own address supplies.
  auto out = of_socket(socket);
  socklen_t size = out.size();
  return ::getsockopt(socket, SOL_SOCKET, SO_PEERNAME, &out.storage_, &size) == 0 ? copy_of(out.data()) : std::nullopt;
}

std::string native_address::host() const {
  std::array<char, NI_MAXHOST> text{};
  ::getnameinfo(data(), size(), text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
  return text.data();
}

}  // namespace muster::os
