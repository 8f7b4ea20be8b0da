#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/os/file.hpp"

namespace muster::net {

enum class protocols : std::uint8_t { tcp, tcp_and_udp };

/// The non-blocking sockets of one port, with one socket of each protocol for each address.
struct listening_sockets {
  std::uint16_t port{0};
  std::vector<os::file_descriptor> streams{};  ///< never empty
  std::vector<os::file_descriptor> datagrams{};
};

/// Listens at each address of `host` that this machine has. Every port that Ice does not open is opened here; see
/// docs/internals/adr/0077-one-function-opens-a-listener.md. Blocks to resolve a name.
///
/// `host` is a name, an IP address, or "*" for all addresses. A socket at "::" also accepts IPv4. Port 0 selects a port
/// that is free at all addresses. The sockets in `inherited` that are bound to a wanted address are used instead of new
/// ones, and the others are closed.
///
/// Fails with `already_exists` if the port is in use at any of the addresses. An error's message has only the cause.
[[nodiscard]] result<listening_sockets> open_listener(const std::string& host, std::uint16_t port,
                                                      protocols wanted = protocols::tcp,
                                                      std::vector<os::file_descriptor> inherited = {});

/// The addresses that `open_listener` would bind, with IPv4 first. Never empty. Blocks to resolve a name.
[[nodiscard]] result<std::vector<std::string>> listening_addresses(const std::string& host);

}  // namespace muster::net
