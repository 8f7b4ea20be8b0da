#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdint>
#include <optional>
#include <string>

namespace muster::os {

/// An IP address and a port, in the form that the socket calls take.
class native_address {
 public:
  /// Returns nullopt unless `host` is an IP address, which may have a zone such as `%eth0`. It never asks DNS.
  [[nodiscard]] static std::optional<native_address> parse(const std::string& host, int port = 0);
  /// Returns nullopt if `address` is null, or belongs to another family than IPv4 or IPv6.
  [[nodiscard]] static std::optional<native_address> copy_of(const sockaddr* address);
  /// The address to which a socket is bound. Its family is `AF_UNSPEC` if the descriptor is not a socket.
  [[nodiscard]] static native_address of_socket(int socket);
  /// The address to which a socket is connected, even if the peer has reset the connection. Nullopt if there is none.
  [[nodiscard]] static std::optional<native_address> of_peer(int socket);

  [[nodiscard]] const sockaddr* data() const noexcept { return reinterpret_cast<const sockaddr*>(&storage_); }
  [[nodiscard]] socklen_t size() const noexcept { return family() == AF_INET ? sizeof(sockaddr_in) : sizeof storage_; }
  [[nodiscard]] int family() const noexcept { return storage_.sin6_family; }
  [[nodiscard]] std::uint16_t port() const noexcept { return ntohs(storage_.sin6_port); }
  /// The IP address as text. A link-local address has its zone.
  [[nodiscard]] std::string host() const;

 private:
  sockaddr_in6 storage_{};  // also fits a `sockaddr_in`, whose family and port are at the same offsets
};

}  // namespace muster::os
