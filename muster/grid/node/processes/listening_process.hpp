#pragma once

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <span>

namespace muster::os {

/// Finds the process that listens on one of these TCP ports. If several `candidates` share the socket, returns the
/// first. It does not find one whose open files this process may not read.
[[nodiscard]] std::optional<pid_t> find_listening_process(std::span<const pid_t> candidates,
                                                          const std::set<std::uint16_t>& ports);

/// Whether `pid` listens on the TCP port. If this process may not read that one's open files, it is enough that the
/// socket belongs to the same user.
[[nodiscard]] bool listens_on(pid_t pid, std::uint16_t port);

/// A TCP connection between two sockets of this machine, as its caller has it.
struct local_connection {
  std::array<std::uint8_t, 16> address{};  ///< the caller's; one of IPv4 is mapped
  std::uint16_t port{0};
  std::uint16_t called_port{0};
};

/// Whether the calling socket belongs to the process `server`, to a descendant, or to a process with the same mark and
/// the same user. Any user can set a mark, so that alone proves nothing. A process whose open files this one may not
/// read counts as having all sockets of its user.
[[nodiscard]] bool belongs_to_server(const local_connection& connection, pid_t server);

}  // namespace muster::os
