#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/os/file.hpp"

/// Functions for non-blocking sockets.
namespace muster::net {

struct socket_address {
  std::string host;  ///< an IP address, not a host name
  int port{0};
};

/// Converts `errno_value` to an error. The code is `unavailable` for a refused connection, `already_exists` for an
/// address in use, and else `io_error`.
[[nodiscard]] std::unexpected<error> socket_failure(int errno_value);

/// The value of an option of the level `SOL_SOCKET`, or 0 if it cannot be read.
[[nodiscard]] int socket_option(int socket, int name);
void set_socket_option(int socket, int level, int name, int value);
/// Sets the options that all TCP connections have.
void set_stream_options(int socket);

/// How long to wait after `accept_from` has failed, for example with too many open files. The connection is still
/// pending then, so an immediate retry would spin.
inline constexpr std::chrono::milliseconds accept_pause{100};
/// Accepts one connection. Returns an invalid descriptor if none is pending.
[[nodiscard]] result<os::file_descriptor> accept_from(int listening_socket);
/// Starts connecting, and returns immediately. If the attempt fails later, the first read or write reports it.
[[nodiscard]] result<os::file_descriptor> begin_connect(const socket_address& address);

[[nodiscard]] socket_address local_address_of(int socket);
/// The addresses at which other hosts may reach a socket at `wildcard`: "0.0.0.0" or "::". If there are none, the
/// loopback addresses.
[[nodiscard]] std::vector<std::string> interface_addresses(const std::string& wildcard);
/// Puts IPv4 addresses first, and otherwise keeps the order.
void prefer_version_4(std::vector<std::string>& hosts);

/// How many sockets and files this process may have open.
[[nodiscard]] std::size_t sockets_max() noexcept;

}  // namespace muster::net
